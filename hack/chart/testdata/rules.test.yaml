# Cases of the alerts in charts/fairlead/files/rules.yaml, for `promtool test rules`.
rule_files: [../../../charts/fairlead/files/rules.yaml]
evaluation_interval: 1m
tests:
  - name: a pool fills up
    interval: 1m
    input_series:
      - {series: 'fairlead_pool_assigned_addresses{pool="lan", family="IPv4"}', values: '8x20 9x20 10x20'}
      - {series: 'fairlead_pool_available_addresses{pool="lan", family="IPv4"}', values: '2x20 1x20 0x20'}
      - {series: 'fairlead_pool_assigned_addresses{pool="empty", family="IPv6"}', values: '0x60'}
      - {series: 'fairlead_pool_available_addresses{pool="empty", family="IPv6"}', values: '18446744073709551616x60'}
    alert_rule_test:
      - {eval_time: 20m, alertname: FairleadPoolNearlyFull}
      - eval_time: 40m
        alertname: FairleadPoolNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, pool: lan, family: IPv4}
            exp_annotations:
              summary: Pool lan has few IPv4 addresses left
              description: 90% of the IPv4 addresses of IPAddressPool lan are in use. Add addresses to the pool, or delete Services that are no longer needed.
      - {eval_time: 40m, alertname: FairleadPoolFull}
      - {eval_time: 55m, alertname: FairleadPoolNearlyFull}
      - eval_time: 55m
        alertname: FairleadPoolFull
        exp_alerts:
          - exp_labels: {severity: warning, pool: lan, family: IPv4}
            exp_annotations:
              summary: Pool lan has no IPv4 address left
              description: All IPv4 addresses of IPAddressPool lan are in use. The next Service that requests one waits. Add addresses to the pool.

  - name: Services wait for an address
    interval: 1m
    input_series:
      - {series: 'fairlead_waiting_for_address{kind="Service", reason="Exhausted", pod="a"}', values: '_x4 2x10 _x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: FairleadServiceWaiting}
      - eval_time: 12m
        alertname: FairleadServiceWaiting
        exp_alerts:
          - exp_labels: {severity: critical, kind: Service, reason: Exhausted}
            exp_annotations:
              summary: "2 Service waiting for an address: Exhausted"
              description: They have been waiting for five minutes. See the condition fairlead.dev/AddressAssigned of the Service (Ready of a claim), and docs/reasons.md for how to fix Exhausted.
      - {eval_time: 25m, alertname: FairleadServiceWaiting}

  - name: Services are not announced
    interval: 1m
    input_series:
      - {series: 'fairlead_services_not_announced{reason="NoEndpoints"}', values: '3x20'}
      - {series: 'fairlead_services_not_announced{reason="NoCandidate"}', values: '1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: FairleadServiceNotAnnounced
        exp_alerts:
          - exp_labels: {severity: critical, reason: NoEndpoints}
            exp_annotations:
              summary: "3 Services are not announced: NoEndpoints"
              description: Clients outside of the cluster cannot reach them. See the condition fairlead.dev/Announced of the Service, and docs/reasons.md for how to fix NoEndpoints.
      - eval_time: 10m
        alertname: FairleadNoCandidate
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No node can announce 1 Services
              description: Clients outside of the cluster cannot reach them. The condition fairlead.dev/Announced of the Service has the reason for each node.

  - name: Reachable is False
    interval: 1m
    input_series:
      - {series: 'fairlead_service_conditions{condition="fairlead.dev/Reachable", status="False", reason="ConnectionTimedOut"}', values: '2x20'}
      - {series: 'fairlead_service_conditions{condition="fairlead.dev/Reachable", status="True", reason="Reachable"}', values: '7x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FairleadServiceUnreachable}
      - eval_time: 10m
        alertname: FairleadServiceUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, reason: ConnectionTimedOut}
            exp_annotations:
              summary: "2 Services are announced and not reachable: ConnectionTimedOut"
              description: Probes from another node fail. See the condition fairlead.dev/Reachable of the Service, and docs/reasons.md for how to fix ConnectionTimedOut.

  - name: Leased is False
    interval: 1m
    input_series:
      - {series: 'fairlead_service_conditions{condition="fairlead.dev/Leased", status="False", reason="LeaseLost"}', values: '2x20'}
      - {series: 'fairlead_service_conditions{condition="fairlead.dev/Leased", status="True", reason="Leased"}', values: '7x20'}
    alert_rule_test:
      - {eval_time: 1m, alertname: FairleadLeaseFailing}
      - eval_time: 10m
        alertname: FairleadLeaseFailing
        exp_alerts:
          - exp_labels: {severity: warning, reason: LeaseLost}
            exp_annotations:
              summary: "The DHCP leases of 2 Services are not renewed: LeaseLost"
              description: The DHCP server may lease their addresses to other hosts. See the condition fairlead.dev/Leased of the Service, and docs/reasons.md for how to fix LeaseLost.

  - name: a foreign host has an address
    interval: 1m
    input_series:
      - {series: 'fairlead_layer2_conflicts{node="n1"}', values: '0x10 1x10'}
      - {series: 'fairlead_layer2_conflicts{node="n2"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: FairleadConflict}
      - eval_time: 15m
        alertname: FairleadConflict
        exp_alerts:
          - exp_labels: {severity: critical, node: n1}
            exp_annotations:
              summary: Another host uses 1 of the addresses of node n1
              description: See status.conflicts of Speaker n1 for the addresses and the hosts' MAC addresses. Remove the address from that host, or from the pool.

  - name: two nodes answer, and a move is none of that
    interval: 1m
    input_series:
      - {series: 'fairlead_layer2_rival_claims_total{node="n1", protocol="arp"}', values: '0+1x30'}
      - {series: 'fairlead_layer2_rival_claims_total{node="n2", protocol="arp"}', values: '0x10 7x20'}
    alert_rule_test:
      - {eval_time: 3m, alertname: FairleadTwoOwners}
      - eval_time: 15m
        alertname: FairleadTwoOwners
        exp_alerts:
          - exp_labels: {severity: critical, node: n1}
            exp_annotations:
              summary: Another node claims addresses that node n1 announces
              description: >-
                Two nodes of the cluster announce the same address. If another load balancer announces it too, stop that. Otherwise open port 7946 (TCP and UDP) between all nodes: speakers agree on the owner of an address by gossip on this port.

  - name: a session is lost
    interval: 1m
    input_series:
      - {series: 'fairlead_bgp_session_up{node="n1", peer="tor"}', values: '1x5 0x10 1x10'}
      - {series: 'fairlead_bfd_session_up{node="n1", peer="tor"}', values: '1 0 1 0 1 1x30'}
      - {series: 'fairlead_bfd_session_up{node="n2", peer="tor"}', values: '1x5 0x30'}
    alert_rule_test:
      - {eval_time: 6m, alertname: FairleadSessionDown}
      - eval_time: 10m
        alertname: FairleadSessionDown
        exp_alerts:
          - exp_labels: {severity: critical, node: n1, peer: tor}
            exp_annotations:
              summary: No BGP session between node n1 and tor
              description: See the condition Ready of BGPPeer tor, and the last error in status.bgpSessions of Speaker n1.
      - {eval_time: 20m, alertname: FairleadSessionDown}
      - eval_time: 8m
        alertname: FairleadBFDFlapping
        exp_alerts:
          - exp_labels: {severity: warning, node: n1, peer: tor}
            exp_annotations:
              summary: The BFD session from node n1 to tor is flapping
              description: The BFD session changed its state 4 times in ten minutes. Check the path for packet loss, or increase the intervals or detectMultiplier of the BFDProfile.
      - {eval_time: 20m, alertname: FairleadBFDFlapping}

  - name: no active controller
    interval: 1m
    input_series:
      - {series: 'leader_election_master_status{name="fairlead-controller", pod="a"}', values: '1x5 0x15'}
      - {series: 'leader_election_master_status{name="fairlead-controller", pod="b"}', values: '0x5 0x5 1x10'}
    alert_rule_test:
      - {eval_time: 5m, alertname: FairleadNoLeader}
      - eval_time: 8m
        alertname: FairleadNoLeader
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No Fairlead controller is active
              description: New Services get no address. Existing addresses stay announced, and fail over when a node fails. Check the controller's pods.
      - {eval_time: 15m, alertname: FairleadNoLeader}

  - name: there is no controller
    interval: 1m
    alert_rule_test:
      - eval_time: 5m
        alertname: FairleadNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, name: fairlead-controller}
            exp_annotations:
              summary: No Fairlead controller is active
              description: New Services get no address. Existing addresses stay announced, and fail over when a node fails. Check the controller's pods.

  - name: a speaker is gone, and came back
    interval: 1m
    input_series:
      - {series: 'fairlead_speakers{pod="a"}', values: '3x40'}
      - {series: 'fairlead_speaker_members{node="n1"}', values: '3x5 2x15 3x20'}
      - {series: 'fairlead_speaker_members{node="n2"}', values: '3x5 2x15 3x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: FairleadSpeakerMissing}
      - eval_time: 15m
        alertname: FairleadSpeakerMissing
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A speaker is missing
              description: "There are more Speaker objects than speakers that are alive. Its node announces nothing. Find it with `kubectl get speakers` and the speakers' pods. If a node is gone for good, delete its Node object."
      - {eval_time: 30m, alertname: FairleadSpeakerMissing}

  - name: one node announces most
    interval: 1m
    input_series:
      - {series: 'fairlead_layer2_addresses{node="n1"}', values: '10x90'}
      - {series: 'fairlead_layer2_addresses{node="n2"}', values: '10x10 2x80'}
      - {series: 'fairlead_layer2_addresses{node="n3"}', values: '10x10 0x80'}
    alert_rule_test:
      - {eval_time: 60m, alertname: FairleadOwnersUneven}
      - eval_time: 80m
        alertname: FairleadOwnersUneven
        exp_alerts:
          - exp_labels: {severity: info}
            exp_annotations:
              summary: Some nodes announce many more addresses than others
              description: One node announces 10. Addresses do not move back by themselves after a node failure. Run `kubectl fairlead rebalance`, or set the annotation fairlead.dev/rebalance on the Speaker of a node with few addresses.
