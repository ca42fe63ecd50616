# Source: fairlead/templates/controller.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: lb-controller
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: controller
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: controller
        app.kubernetes.io/instance: fairlead
        app.kubernetes.io/name: fairlead
        c: d
        team: network
      annotations:
        a: b
        kubectl.kubernetes.io/default-container: controller
    spec:
      serviceAccountName: lb
      enableServiceLinks: false
      imagePullSecrets:
        - name: registry
      runtimeClassName: gvisor
      hostAliases:
      - hostnames:
        - api.example
        ip: 192.0.2.1
      nodeSelector:
        kubernetes.io/os: linux
        role: infra
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: zone
                operator: Exists
      securityContext:
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      volumes:
        - emptyDir: {}
          name: cache
      topologySpreadConstraints:
        -
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: controller
              app.kubernetes.io/instance: fairlead
              app.kubernetes.io/name: fairlead
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
        -
          labelSelector:
            matchLabels:
              tier: infra
          maxSkew: 2
          topologyKey: rack
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: controller
          command: [/controller]
          args:
            - --namespace=fairlead-system
            - --load-balancer-class=example.com/lb
            - --handle-classless=false
            - --log-level=debug
            - --metrics-bind-address=:8080
            - --metrics-secure
            - --health-probe-bind-address=:8081
            - --leader-elect=false
          env:
            - name: GOGC
              value: "100"
          ports:
            - {name: metrics, containerPort: 8080, protocol: TCP}
            - {name: probes, containerPort: 8081, protocol: TCP}
          image: "registry.example/fairlead@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: Always
          livenessProbe:
            httpGet: {path: /healthz, port: probes}
            failureThreshold: 9
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: probes}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 10m
              memory: 64Mi
          volumeMounts:
            - mountPath: /cache
              name: cache
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            seLinuxOptions:
              type: container_t
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lb-controller
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  # Not minAvailable: with one replica that would block every drain.
  maxUnavailable: 50%
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: controller
# Source: fairlead/templates/dashboards.yaml
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lb-dashboard-node
  namespace: monitoring
  labels:
    app.kubernetes.io/component: dashboards
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    grafana_dashboard: "yes"
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
    grafana_folder: network
data:
  fairlead-node.json: |
    {
      "uid": "fairlead-node",
      "title": "Fairlead / Node",
      "description": "Addresses, BGP sessions and resources of the speaker of one node.",
      "tags": ["fairlead"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-6h", "to": "now"},
      "templating": {
        "list": [
          {"name": "datasource", "type": "datasource", "query": "prometheus", "label": "Prometheus"},
          {
            "name": "node",
            "type": "query",
            "label": "Node",
            "datasource": {"type": "prometheus", "uid": "${datasource}"},
            "query": "label_values(fairlead_speaker_members, node)",
            "refresh": 2,
            "sort": 1
          }
        ]
      },
      "panels": [
        {
          "id": 1,
          "type": "stat",
          "title": "Layer 2 addresses",
          "description": "Addresses that the speaker announces by ARP and NDP.",
          "targets": [{"refId": "A", "expr": "fairlead_layer2_addresses{node=\"$node\"}", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 0, "w": 6, "h": 4}
        },
        {
          "id": 2,
          "type": "stat",
          "title": "Live speakers",
          "description": "Speakers that this one considers alive, including itself. The number should be the same on all nodes.",
          "targets": [{"refId": "A", "expr": "fairlead_speaker_members{node=\"$node\"}", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 6, "y": 0, "w": 6, "h": 4}
        },
        {
          "id": 3,
          "type": "stat",
          "title": "Conflicts",
          "description": "Addresses that another host uses too.",
          "targets": [{"refId": "A", "expr": "fairlead_layer2_conflicts{node=\"$node\"}", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 0, "w": 6, "h": 4}
        },
        {
          "id": 4,
          "type": "stat",
          "title": "Stalls",
          "description": "Stalls of the process in the last hour that were long enough for other speakers to take over.",
          "targets": [{"refId": "A", "expr": "increase(fairlead_speaker_stalls_total{node=\"$node\"}[1h])", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 18, "y": 0, "w": 6, "h": 4}
        },
        {
          "id": 5,
          "type": "timeseries",
          "title": "Queries answered",
          "description": "ARP and NDP queries that were answered.",
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (protocol) (rate(fairlead_layer2_replies_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "{{protocol}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 4, "w": 12, "h": 8}
        },
        {
          "id": 6,
          "type": "timeseries",
          "title": "Queries dropped",
          "description": "ARP and NDP queries that were not answered, by reason.",
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (protocol, reason) (rate(fairlead_layer2_drops_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "{{protocol}}: {{reason}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 4, "w": 12, "h": 8}
        },
        {
          "id": 7,
          "type": "timeseries",
          "title": "Takeovers",
          "description": "Addresses taken over from other nodes, by reason.",
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (reason) (increase(fairlead_layer2_takeovers_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "{{reason}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 12, "w": 12, "h": 8}
        },
        {
          "id": 8,
          "type": "timeseries",
          "title": "Conflicts and rival claims",
          "description": "New conflicts, and claims by other nodes to addresses of this node.",
          "targets": [
            {"refId": "A", "expr": "increase(fairlead_layer2_conflicts_total{node=\"$node\"}[$__rate_interval])", "legendFormat": "conflicts"},
            {
              "refId": "B",
              "expr": "sum by (protocol) (increase(fairlead_layer2_rival_claims_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "claims by {{protocol}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 12, "w": 12, "h": 8}
        },
        {
          "id": 9,
          "type": "timeseries",
          "title": "BGP sessions",
          "description": "1: established, 0: not established.",
          "targets": [
            {"refId": "A", "expr": "fairlead_bgp_session_up{node=\"$node\"}", "legendFormat": "BGP {{peer}}"},
            {"refId": "B", "expr": "fairlead_bfd_session_up{node=\"$node\"}", "legendFormat": "BFD {{peer}}"}
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0, "max": 1}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 20, "w": 12, "h": 8}
        },
        {
          "id": 10,
          "type": "timeseries",
          "title": "BGP sessions lost",
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (peer) (increase(fairlead_bgp_session_losses_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "{{peer}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 20, "w": 12, "h": 8}
        },
        {
          "id": 11,
          "type": "timeseries",
          "title": "Routes advertised",
          "targets": [{"refId": "A", "expr": "fairlead_bgp_prefixes_announced{node=\"$node\"}", "legendFormat": "{{peer}}"}],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 28, "w": 12, "h": 8}
        },
        {
          "id": 12,
          "type": "timeseries",
          "title": "BGP messages",
          "description": "UPDATE messages per second, and NOTIFICATION messages, each of which ends a session.",
          "targets": [
            {
              "refId": "A",
              "expr": "sum by (peer) (rate(fairlead_bgp_updates_sent_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "UPDATE to {{peer}}"
            },
            {
              "refId": "B",
              "expr": "sum by (peer) (rate(fairlead_bgp_updates_received_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "UPDATE from {{peer}}"
            },
            {
              "refId": "C",
              "expr": "sum by (peer) (increase(fairlead_bgp_notifications_sent_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "NOTIFICATION to {{peer}}"
            },
            {
              "refId": "D",
              "expr": "sum by (peer) (increase(fairlead_bgp_notifications_received_total{node=\"$node\"}[$__rate_interval]))",
              "legendFormat": "NOTIFICATION from {{peer}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 28, "w": 12, "h": 8}
        },
        {
          "id": 13,
          "type": "timeseries",
          "title": "Memory",
          "description": "Of the speaker process, without the BFD process.",
          "targets": [
            {
              "refId": "A",
              "expr": "process_resident_memory_bytes and on (instance) fairlead_speaker_members{node=\"$node\"}",
              "legendFormat": "resident"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 36, "w": 12, "h": 8}
        },
        {
          "id": 14,
          "type": "timeseries",
          "title": "CPU",
          "description": "Of the speaker process, without the BFD process.",
          "targets": [
            {
              "refId": "A",
              "expr": "rate(process_cpu_seconds_total[$__rate_interval]) and on (instance) fairlead_speaker_members{node=\"$node\"}",
              "legendFormat": "processors"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 36, "w": 12, "h": 8}
        }
      ]
    }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lb-dashboard-overview
  namespace: monitoring
  labels:
    app.kubernetes.io/component: dashboards
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    grafana_dashboard: "yes"
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
    grafana_folder: network
data:
  fairlead-overview.json: |
    {
      "uid": "fairlead-overview",
      "title": "Fairlead / Overview",
      "description": "Services without an address or announcement, usage of pools, and takeovers.",
      "tags": ["fairlead"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-6h", "to": "now"},
      "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus", "label": "Prometheus"}]},
      "panels": [
        {
          "id": 1,
          "type": "stat",
          "title": "Waiting for an address",
          "description": "Services and IPAddressClaims without an address; see their conditions.",
          "targets": [{"refId": "A", "expr": "sum(fairlead_waiting_for_address) or vector(0)", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 2,
          "type": "stat",
          "title": "Not announced",
          "description": "Services whose address is not announced, so that clients cannot reach them.",
          "targets": [{"refId": "A", "expr": "sum(fairlead_services_not_announced) or vector(0)", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 4, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 3,
          "type": "stat",
          "title": "Conflicts",
          "description": "Addresses that another host uses too.",
          "targets": [{"refId": "A", "expr": "sum(fairlead_layer2_conflicts)", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 8, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 4,
          "type": "stat",
          "title": "BGP sessions down",
          "description": "Configured BGP sessions that are not established.",
          "targets": [{"refId": "A", "expr": "count(fairlead_bgp_session_up == 0) or vector(0)", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 5,
          "type": "stat",
          "title": "Speakers missing",
          "description": "Speaker objects without a live speaker.",
          "targets": [{"refId": "A", "expr": "max(fairlead_speakers) - max(fairlead_speaker_members)", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "green", "value": null}, {"color": "red", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 16, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 6,
          "type": "stat",
          "title": "Active controllers",
          "description": "Should be 1.",
          "targets": [{"refId": "A", "expr": "sum(leader_election_master_status{name=\"fairlead-controller\"})", "legendFormat": ""}],
          "options": {"colorMode": "value", "reduceOptions": {"calcs": ["lastNotNull"]}},
          "fieldConfig": {"defaults": {"thresholds": {"mode": "absolute", "steps": [{"color": "red", "value": null}, {"color": "green", "value": 1}]}}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 20, "y": 0, "w": 4, "h": 4}
        },
        {
          "id": 7,
          "type": "timeseries",
          "title": "Pool usage",
          "description": "Assigned addresses by pool and family.",
          "targets": [
            {
              "refId": "A",
              "expr": "fairlead_pool_assigned_addresses / (fairlead_pool_assigned_addresses + fairlead_pool_available_addresses)",
              "legendFormat": "{{pool}} {{family}}"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0, "max": 1}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 4, "w": 12, "h": 8}
        },
        {
          "id": 8,
          "type": "timeseries",
          "title": "Waiting or not announced",
          "description": "By the reason of the condition; see docs/reasons.md for the fix.",
          "targets": [
            {"refId": "A", "expr": "sum by (reason) (fairlead_waiting_for_address)", "legendFormat": "waiting: {{reason}}"},
            {"refId": "B", "expr": "sum by (reason) (fairlead_services_not_announced)", "legendFormat": "not announced: {{reason}}"}
          ],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 4, "w": 12, "h": 8}
        },
        {
          "id": 9,
          "type": "timeseries",
          "title": "Layer 2 addresses",
          "description": "Addresses that each node announces by ARP and NDP.",
          "targets": [{"refId": "A", "expr": "fairlead_layer2_addresses", "legendFormat": "{{node}}"}],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 12, "w": 12, "h": 8}
        },
        {
          "id": 10,
          "type": "timeseries",
          "title": "Takeovers",
          "description": "Addresses taken over from another node, by reason.",
          "targets": [{"refId": "A", "expr": "sum by (reason) (increase(fairlead_layer2_takeovers_total[$__rate_interval]))", "legendFormat": "{{reason}}"}],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 12, "w": 12, "h": 8}
        },
        {
          "id": 11,
          "type": "timeseries",
          "title": "Time to assign an address",
          "description": "From the start of a Service's reconciliation until its address is written to the API server.",
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.5, sum by (le) (rate(fairlead_allocation_seconds_bucket[$__rate_interval])))",
              "legendFormat": "median"
            },
            {
              "refId": "B",
              "expr": "histogram_quantile(0.99, sum by (le) (rate(fairlead_allocation_seconds_bucket[$__rate_interval])))",
              "legendFormat": "99 of 100"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 20, "w": 12, "h": 8}
        },
        {
          "id": 12,
          "type": "timeseries",
          "title": "Rival claims",
          "description": "Claims by other nodes to addresses that a node announces. A few are normal when an address moves; continuous claims mean two owners.",
          "targets": [{"refId": "A", "expr": "sum by (node) (increase(fairlead_layer2_rival_claims_total[$__rate_interval]))", "legendFormat": "{{node}}"}],
          "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 12, "y": 20, "w": 12, "h": 8}
        },
        {
          "id": 13,
          "type": "timeseries",
          "title": "Failover time",
          "description": "From the last heartbeat of a dead speaker until another one announced its addresses.",
          "targets": [
            {
              "refId": "A",
              "expr": "histogram_quantile(0.5, sum by (le) (increase(fairlead_layer2_failover_seconds_bucket[$__range])))",
              "legendFormat": "median"
            },
            {
              "refId": "B",
              "expr": "histogram_quantile(1, sum by (le) (increase(fairlead_layer2_failover_seconds_bucket[$__range])))",
              "legendFormat": "longest"
            }
          ],
          "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []},
          "datasource": {"type": "prometheus", "uid": "${datasource}"},
          "gridPos": {"x": 0, "y": 28, "w": 12, "h": 8}
        }
      ]
    }
# Source: fairlead/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lb-controller
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: controller
  # Ingress only: the only egress is to the API server, whose address the chart does not know.
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 8081, protocol: TCP}]
    - ports: [{port: 8080, protocol: TCP}]
# Source: fairlead/templates/objects.yaml
---
apiVersion: v1
data:
  port: '17946'
kind: ConfigMap
metadata:
  name: 'fairlead-notes'
# Source: fairlead/templates/prometheus.yaml
---
apiVersion: v1
kind: Service
metadata:
  name: lb-controller-metrics
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/component: controller
  ports:
    - {name: metrics, port: 8080, targetPort: metrics, protocol: TCP}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lb-controller
  namespace: monitoring
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    release: prometheus
    team: network
  annotations:
    a: b
    contact: network-team
spec:
  namespaceSelector: {matchNames: [fairlead-system]}
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: controller
  podMetricsEndpoints:
    - port: metrics
      interval: 10s
      scheme: https
      authorization: {"credentials":{"key":"token","name":"prometheus-token"}}
      tlsConfig: {"insecureSkipVerify":true}
      scrapeTimeout: 5s
      relabelings:
        - replacement: lab
          targetLabel: cluster
      metricRelabelings:
        - action: drop
          regex: go_.*
          sourceLabels:
          - __name__
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: lb-controller
  namespace: monitoring
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    release: prometheus
    team: network
  annotations:
    a: b
    contact: network-team
spec:
  namespaceSelector: {matchNames: [fairlead-system]}
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: controller
  endpoints:
    - port: metrics
      interval: 15s
      scheme: https
      authorization: {"credentials":{"key":"token","name":"prometheus-token"}}
      tlsConfig: {"insecureSkipVerify":true}
      scrapeTimeout: 5s
      relabelings:
        - replacement: lab
          targetLabel: cluster
      metricRelabelings:
        - action: drop
          regex: go_.*
          sourceLabels:
          - __name__
---
apiVersion: v1
kind: Service
metadata:
  name: lb-speaker-metrics
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/component: speaker
  ports:
    - {name: metrics, port: 9474, targetPort: metrics, protocol: TCP}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lb-speaker
  namespace: monitoring
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    release: prometheus
    team: network
  annotations:
    a: b
    contact: network-team
spec:
  namespaceSelector: {matchNames: [fairlead-system]}
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: speaker
  podMetricsEndpoints:
    - port: metrics
      interval: 10s
      scheme: https
      authorization: {"credentials":{"key":"token","name":"prometheus-token"}}
      tlsConfig: {"insecureSkipVerify":true}
      scrapeTimeout: 5s
      relabelings:
        - sourceLabels:
          - __meta_kubernetes_pod_node_name
          targetLabel: node
        - replacement: lab
          targetLabel: cluster
      metricRelabelings:
        - action: drop
          regex: go_.*
          sourceLabels:
          - __name__
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: lb-speaker
  namespace: monitoring
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    release: prometheus
    team: network
  annotations:
    a: b
    contact: network-team
spec:
  namespaceSelector: {matchNames: [fairlead-system]}
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: speaker
  endpoints:
    - port: metrics
      interval: 15s
      scheme: https
      authorization: {"credentials":{"key":"token","name":"prometheus-token"}}
      tlsConfig: {"insecureSkipVerify":true}
      scrapeTimeout: 5s
      relabelings:
        - sourceLabels:
          - __meta_kubernetes_pod_node_name
          targetLabel: node
        - replacement: lab
          targetLabel: cluster
      metricRelabelings:
        - action: drop
          regex: go_.*
          sourceLabels:
          - __name__
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: lb
  namespace: monitoring
  labels:
    app.kubernetes.io/component: alerts
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    release: prometheus
    team: network
  annotations:
    a: b
    contact: network-team
spec:
  groups:
    - name: fairlead
      rules:
      - alert: FairleadPoolNearlyFull
        annotations:
          description: '{{ $value | humanizePercentage }} of the {{ $labels.family }}
            addresses of IPAddressPool {{ $labels.pool }} are in use. Add addresses to
            the pool, or delete Services that are no longer needed.'
          summary: Pool {{ $labels.pool }} has few {{ $labels.family }} addresses left
        expr: fairlead_pool_assigned_addresses / (fairlead_pool_assigned_addresses + fairlead_pool_available_addresses)
          > 0.85 and fairlead_pool_available_addresses > 0
        for: 15m
        labels:
          severity: warning
      - alert: FairleadPoolFull
        annotations:
          description: All {{ $labels.family }} addresses of IPAddressPool {{ $labels.pool
            }} are in use. The next Service that requests one waits. Add addresses to
            the pool.
          summary: Pool {{ $labels.pool }} has no {{ $labels.family }} address left
        expr: fairlead_pool_available_addresses == 0 and fairlead_pool_assigned_addresses
          > 0
        for: 5m
        labels:
          severity: warning
      - alert: FairleadServiceWaiting
        annotations:
          description: They have been waiting for five minutes. See the condition fairlead.dev/AddressAssigned
            of the Service (Ready of a claim), and docs/reasons.md for how to fix {{ $labels.reason
            }}.
          summary: '{{ $value }} {{ $labels.kind }} waiting for an address: {{ $labels.reason
            }}'
        expr: sum by (kind, reason) (fairlead_waiting_for_address) > 0
        for: 5m
        labels:
          severity: critical
      - alert: FairleadServiceNotAnnounced
        annotations:
          description: Clients outside of the cluster cannot reach them. See the condition
            fairlead.dev/Announced of the Service, and docs/reasons.md for how to fix
            {{ $labels.reason }}.
          summary: '{{ $value }} Services are not announced: {{ $labels.reason }}'
        expr: sum by (reason) (fairlead_services_not_announced{reason!="NoCandidate"})
          > 0
        for: 5m
        labels:
          severity: critical
      - alert: FairleadServiceUnreachable
        annotations:
          description: Probes from another node fail. See the condition fairlead.dev/Reachable
            of the Service, and docs/reasons.md for how to fix {{ $labels.reason }}.
          summary: '{{ $value }} Services are announced and not reachable: {{ $labels.reason
            }}'
        expr: sum by (reason) (fairlead_service_conditions{condition="fairlead.dev/Reachable",
          status="False"}) > 0
        for: 2m
        labels:
          severity: critical
      - alert: FairleadLeaseFailing
        annotations:
          description: The DHCP server may lease their addresses to other hosts. See the
            condition fairlead.dev/Leased of the Service, and docs/reasons.md for how
            to fix {{ $labels.reason }}.
          summary: 'The DHCP leases of {{ $value }} Services are not renewed: {{ $labels.reason
            }}'
        expr: sum by (reason) (fairlead_service_conditions{condition="fairlead.dev/Leased",
          status="False"}) > 0
        for: 5m
        labels:
          severity: warning
      - alert: FairleadNoCandidate
        annotations:
          description: Clients outside of the cluster cannot reach them. The condition
            fairlead.dev/Announced of the Service has the reason for each node.
          summary: No node can announce {{ $value }} Services
        expr: sum(fairlead_services_not_announced{reason="NoCandidate"}) > 0
        for: 1m
        labels:
          severity: critical
      - alert: FairleadConflict
        annotations:
          description: See status.conflicts of Speaker {{ $labels.node }} for the addresses
            and the hosts' MAC addresses. Remove the address from that host, or from the
            pool.
          summary: Another host uses {{ $value }} of the addresses of node {{ $labels.node
            }}
        expr: sum by (node) (fairlead_layer2_conflicts) > 0
        for: 1m
        labels:
          severity: critical
      - alert: FairleadTwoOwners
        annotations:
          description: 'Two nodes of the cluster announce the same address. If another
            load balancer announces it too, stop that. Otherwise open port 7946 (TCP and
            UDP) between all nodes: speakers agree on the owner of an address by gossip
            on this port.'
          summary: Another node claims addresses that node {{ $labels.node }} announces
        expr: sum by (node) (increase(fairlead_layer2_rival_claims_total[3m])) > 0
        for: 9m
        labels:
          severity: critical
      - alert: FairleadSessionDown
        annotations:
          description: See the condition Ready of BGPPeer {{ $labels.peer }}, and the
            last error in status.bgpSessions of Speaker {{ $labels.node }}.
          summary: No BGP session between node {{ $labels.node }} and {{ $labels.peer
            }}
        expr: fairlead_bgp_session_up == 0
        for: 10m
        labels:
          severity: warning
      - alert: FairleadBFDFlapping
        annotations:
          description: The BFD session changed its state {{ $value }} times in ten minutes.
            Check the path for packet loss, or increase the intervals or detectMultiplier
            of the BFDProfile.
          summary: The BFD session from node {{ $labels.node }} to {{ $labels.peer }}
            is flapping
        expr: changes(fairlead_bfd_session_up[10m]) >= 8
        labels:
          severity: warning
      - alert: FairleadNoLeader
        annotations:
          description: New Services get no address. Existing addresses stay announced,
            and fail over when a node fails. Check the controller's pods.
          summary: No Fairlead controller is active
        expr: sum(leader_election_master_status{name="fairlead-controller"}) == 0 or absent(leader_election_master_status{name="fairlead-controller"})
        for: 1m
        labels:
          severity: critical
      - alert: FairleadSpeakerMissing
        annotations:
          description: There are more Speaker objects than speakers that are alive. Its
            node announces nothing. Find it with `kubectl get speakers` and the speakers'
            pods. If a node is gone for good, delete its Node object.
          summary: A speaker is missing
        expr: max(fairlead_speakers) > max(fairlead_speaker_members)
        for: 5m
        labels:
          severity: warning
# Source: fairlead/templates/rbac.yaml
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: lb
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
    e: f
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lb-controller
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
rules:
  - apiGroups:
    - ""
    resources:
    - namespaces
    - nodes
    - services
    verbs:
    - list
    - watch
  - apiGroups:
    - ""
    resources:
    - services/status
    verbs:
    - patch
  - apiGroups:
    - discovery.k8s.io
    resources:
    - endpointslices
    verbs:
    - list
    - watch
  - apiGroups:
    - events.k8s.io
    resources:
    - events
    verbs:
    - create
    - patch
  - apiGroups:
    - fairlead.dev
    resources:
    - bgpadvertisements
    - bgppeers
    - communities
    - l2advertisements
    - speakers
    verbs:
    - list
    - watch
  - apiGroups:
    - fairlead.dev
    resources:
    - bgpadvertisements/status
    - bgppeers/status
    - ipaddressclaims/status
    - ipaddresspools/status
    - l2advertisements/status
    verbs:
    - patch
  - apiGroups:
    - fairlead.dev
    resources:
    - ipaddressclaims
    verbs:
    - delete
    - list
    - patch
    - watch
  - apiGroups:
    - fairlead.dev
    resources:
    - ipaddresspools
    verbs:
    - list
    - patch
    - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lb-controller
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lb-controller
subjects:
  - kind: ServiceAccount
    name: lb
    namespace: fairlead-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lb-controller
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
rules:
  - apiGroups:
    - ""
    resources:
    - secrets
    verbs:
    - create
  - apiGroups:
    - coordination.k8s.io
    resources:
    - leases
    verbs:
    - create
  - apiGroups:
    - coordination.k8s.io
    resourceNames:
    - fairlead-controller
    resources:
    - leases
    verbs:
    - get
    - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lb-controller
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: controller
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: lb-controller
subjects:
  - kind: ServiceAccount
    name: lb
    namespace: fairlead-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lb-speaker
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
rules:
  - apiGroups:
    - ""
    resourceNames:
    - kube-system
    resources:
    - namespaces
    verbs:
    - get
  - apiGroups:
    - ""
    resources:
    - nodes
    verbs:
    - get
    - list
    - watch
  - apiGroups:
    - ""
    resources:
    - services
    verbs:
    - list
    - watch
  - apiGroups:
    - discovery.k8s.io
    resources:
    - endpointslices
    verbs:
    - list
    - watch
  - apiGroups:
    - fairlead.dev
    resources:
    - bfdprofiles
    - bgpadvertisements
    - bgppeers
    - communities
    - ipaddresspools
    - l2advertisements
    verbs:
    - list
    - watch
  - apiGroups:
    - fairlead.dev
    resources:
    - speakers
    verbs:
    - create
    - get
    - list
    - patch
    - watch
  - apiGroups:
    - fairlead.dev
    resources:
    - speakers/status
    verbs:
    - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lb-speaker
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lb-speaker
subjects:
  - kind: ServiceAccount
    name: existing
    namespace: fairlead-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: lb-speaker
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
rules:
  - apiGroups:
    - ""
    resources:
    - secrets
    verbs:
    - list
    - watch
  - apiGroups:
    - ""
    resourceNames:
    - fairlead-gossip
    resources:
    - secrets
    verbs:
    - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: lb-speaker
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: lb-speaker
subjects:
  - kind: ServiceAccount
    name: existing
    namespace: fairlead-system
# Source: fairlead/templates/speaker.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: lb-speaker
  namespace: fairlead-system
  labels:
    app.kubernetes.io/component: speaker
    app.kubernetes.io/instance: fairlead
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: fairlead
    app.kubernetes.io/version: v0.1.0
    helm.sh/chart: fairlead-0.1.0
    team: network
  annotations:
    contact: network-team
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: fairlead
      app.kubernetes.io/instance: fairlead
      app.kubernetes.io/component: speaker
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 10%
    type: RollingUpdate
  template:
    metadata:
      labels:
        app.kubernetes.io/component: speaker
        app.kubernetes.io/instance: fairlead
        app.kubernetes.io/name: fairlead
        c: d
        team: network
      annotations:
        a: b
        kubectl.kubernetes.io/default-container: speaker
    spec:
      serviceAccountName: existing
      enableServiceLinks: false
      imagePullSecrets:
        - name: registry
      priorityClassName: mine
      runtimeClassName: runc
      hostAliases:
      - hostnames:
        - api.example
        ip: 192.0.2.1
      nodeSelector:
        kubernetes.io/os: linux
        role: edge
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: zone
                operator: Exists
      tolerations:
      - key: edge
        operator: Exists
      securityContext:
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      volumes:
        - emptyDir: {}
          name: cache
        - hostPath:
            path: /data/fairlead
            type: DirectoryOrCreate
          name: state
      # ARP, NDP and BGP need the node's interfaces and addresses.
      hostNetwork: true
      # The node's DNS: cluster DNS may not run yet, and the speaker looks up no cluster names.
      dnsPolicy: Default
      # For the handover: at most 3 s until a successor announces, and 1 s to notify the
      # other speakers.
      terminationGracePeriodSeconds: 30
      containers:
        - name: speaker
          command: [/speaker]
          args:
            - --namespace=fairlead-system
            - --load-balancer-class=example.com/lb
            - --handle-classless=false
            - --log-level=error
            - --metrics-bind-address=:9474
            - --metrics-secure
            - --health-probe-bind-address=:9475
            - --gossip-port=17946
            - --failover=fast
            # The speaker creates this subdirectory, so that only root can enter it.
            - --state-dir=/data/fairlead/speaker
            - --dataplane
            - "--promiscuous=wlan*"
            - --gossip-bind-address=192.0.2.1
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}}
            - name: GOGC
              value: "100"
          ports:
            - {name: metrics, containerPort: 9474, hostPort: 9474, protocol: TCP}
            - {name: probes, containerPort: 9475, hostPort: 9475, protocol: TCP}
            - {name: gossip-tcp, containerPort: 17946, hostPort: 17946, protocol: TCP}
            - {name: gossip-udp, containerPort: 17946, hostPort: 17946, protocol: UDP}
          image: "registry.example/fairlead@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
          imagePullPolicy: Always
          readinessProbe:
            httpGet: {path: /readyz, port: probes}
            failureThreshold: 3
            periodSeconds: 5
          startupProbe:
            httpGet: {path: /healthz, port: probes}
            failureThreshold: 900
            periodSeconds: 1
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 64Mi
          volumeMounts:
            - mountPath: /cache
              name: cache
            - mountPath: /data/fairlead
              name: state
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              add:
              - NET_RAW
              - SYS_NICE
              - NET_ADMIN
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsGroup: 0
            runAsUser: 0
            seLinuxOptions:
              type: spc_t
