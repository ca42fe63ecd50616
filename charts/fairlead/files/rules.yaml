# Alerts. They use only Fairlead's metrics, with a label "node" on those
# of speakers, which the chart's monitors add. docs/metrics.md describes the metrics.
groups:
  - name: fairlead
    rules:
      - alert: FairleadPoolNearlyFull
        expr: >-
          fairlead_pool_assigned_addresses
          / (fairlead_pool_assigned_addresses + fairlead_pool_available_addresses) > 0.85
          and fairlead_pool_available_addresses > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Pool {{ $labels.pool }} has few {{ $labels.family }} addresses left
          description: >-
            {{ $value | humanizePercentage }} of the {{ $labels.family }} addresses of IPAddressPool {{ $labels.pool }} are in use. Add
            addresses to the pool, or delete Services that are no longer needed.
      - alert: FairleadPoolFull
        expr: fairlead_pool_available_addresses == 0 and fairlead_pool_assigned_addresses > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Pool {{ $labels.pool }} has no {{ $labels.family }} address left
          description: >-
            All {{ $labels.family }} addresses of IPAddressPool {{ $labels.pool }} are in use. The next Service that requests one waits.
            Add addresses to the pool.
      - alert: FairleadServiceWaiting
        expr: sum by (kind, reason) (fairlead_waiting_for_address) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} {{ $labels.kind }} waiting for an address: {{ $labels.reason }}"
          description: >-
            They have been waiting for five minutes. See the condition fairlead.dev/AddressAssigned of the Service (Ready of a claim), and docs/reasons.md for how to fix {{ $labels.reason }}.
      - alert: FairleadServiceNotAnnounced
        expr: sum by (reason) (fairlead_services_not_announced{reason!="NoCandidate"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} Services are not announced: {{ $labels.reason }}"
          description: >-
            Clients outside of the cluster cannot reach them. See the condition fairlead.dev/Announced of the Service, and docs/reasons.md
            for how to fix {{ $labels.reason }}.
      - alert: FairleadServiceUnreachable
        expr: sum by (reason) (fairlead_service_conditions{condition="fairlead.dev/Reachable", status="False"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} Services are announced and not reachable: {{ $labels.reason }}"
          description: >-
            Probes from another node fail. See the condition fairlead.dev/Reachable of the Service, and docs/reasons.md for how to fix {{ $labels.reason }}.
      - alert: FairleadLeaseFailing
        expr: sum by (reason) (fairlead_service_conditions{condition="fairlead.dev/Leased", status="False"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The DHCP leases of {{ $value }} Services are not renewed: {{ $labels.reason }}"
          description: >-
            The DHCP server may lease their addresses to other hosts. See the condition fairlead.dev/Leased of the Service, and docs/reasons.md for how to fix {{ $labels.reason }}.
      - alert: FairleadNoCandidate
        expr: sum(fairlead_services_not_announced{reason="NoCandidate"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node can announce {{ $value }} Services
          description: >-
            Clients outside of the cluster cannot reach them. The condition fairlead.dev/Announced of the Service has the reason for each node.
      - alert: FairleadConflict
        expr: sum by (node) (fairlead_layer2_conflicts) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Another host uses {{ $value }} of the addresses of node {{ $labels.node }}
          description: >-
            See status.conflicts of Speaker {{ $labels.node }} for the addresses and the hosts' MAC addresses. Remove the address from
            that host, or from the pool.
      - alert: FairleadTwoOwners
        # A move causes a few claims within seconds and then none; a second owner
        # announces every minute.
        expr: sum by (node) (increase(fairlead_layer2_rival_claims_total[3m])) > 0
        for: 9m
        labels: {severity: critical}
        annotations:
          summary: Another node claims addresses that node {{ $labels.node }} announces
          description: >-
            Two nodes of the cluster announce the same address. If another load balancer announces it too, stop that. Otherwise open port 7946 (TCP and UDP) between all nodes: speakers agree on the owner of an address by gossip on this port.
      - alert: FairleadSessionDown
        expr: fairlead_bgp_session_up == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: No BGP session between node {{ $labels.node }} and {{ $labels.peer }}
          description: >-
            See the condition Ready of BGPPeer {{ $labels.peer }}, and the last error in status.bgpSessions of Speaker {{ $labels.node }}.
      - alert: FairleadBFDFlapping
        expr: changes(fairlead_bfd_session_up[10m]) >= 4
        labels: {severity: warning}
        annotations:
          summary: The BFD session from node {{ $labels.node }} to {{ $labels.peer }} is flapping
          description: >-
            The BFD session changed its state {{ $value }} times in ten minutes. Check the path for packet loss, or increase the intervals
            or detectMultiplier of the BFDProfile.
      - alert: FairleadNoLeader
        expr: >-
          sum(leader_election_master_status{name="fairlead-controller"}) == 0
          or absent(leader_election_master_status{name="fairlead-controller"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No Fairlead controller is active
          description: >-
            New Services get no address. Existing addresses stay announced, and fail over when a node fails. Check the controller's pods.
      - alert: FairleadSpeakerMissing
        expr: max(fairlead_speakers) > max(fairlead_speaker_members)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A speaker is missing
          description: >-
            There are more Speaker objects than speakers that are alive. Its node announces nothing. Find it with `kubectl get speakers`
            and the speakers' pods. If a node is gone for good, delete its Node object.
      - alert: FairleadOwnersUneven
        expr: >-
          max(fairlead_layer2_addresses) > 1.25 * avg(fairlead_layer2_addresses) + 1
          and count(fairlead_layer2_addresses) > 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: Some nodes announce many more addresses than others
          description: >-
            One node announces {{ $value }}. Addresses do not move back by themselves after a node failure. Run `kubectl fairlead
            rebalance`, or set the annotation fairlead.dev/rebalance on the Speaker of a node with few addresses.
