# The values that are the chart's own. `make generate` adds the kinds' specs, which
# it takes from the CRDs, and writes charts/fairlead/values.schema.json.
$schema: https://json-schema.org/draft/2020-12/schema
title: Values of Fairlead's chart
type: object
additionalProperties: false
properties:
  global: {type: object}
  nameOverride: {type: string, maxLength: 40}
  fullnameOverride: {type: string, maxLength: 50}
  commonLabels: {$ref: '#/$defs/strings'}
  commonAnnotations: {$ref: '#/$defs/strings'}
  image:
    type: object
    additionalProperties: false
    properties:
      repository: {type: string}
      tag: {type: string, maxLength: 128, pattern: '^([A-Za-z0-9_][A-Za-z0-9_.-]*)?$'}
      digest: {type: string, pattern: '^(sha256:[0-9a-f]{64})?$'}
      pullPolicy: {enum: [Always, IfNotPresent, Never]}
  imagePullSecrets:
    type: array
    items: {type: object, additionalProperties: false, required: [name], properties: {name: {type: string, minLength: 1}}}
  addresses: {type: array, items: {type: string}}
  logLevel: {enum: [debug, info, warn, error]}
  loadBalancerClass: {type: string, minLength: 1, maxLength: 317, pattern: '^([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?$'}
  handleClassless: {type: boolean}
  failover: {enum: [fast, default, relaxed]}
  gossip:
    type: object
    additionalProperties: false
    properties:
      port: {$ref: '#/$defs/port'}
  pools:
    type: object
    additionalProperties:
      allOf: [{$ref: '#/$defs/IPAddressPool'}]
      anyOf: [{required: [addresses]}, {required: [prefixFrom]}, {required: [dhcp]}]
  l2Advertisements: {type: object, additionalProperties: {$ref: '#/$defs/L2Advertisement'}}
  bgpAdvertisements: {type: object, additionalProperties: {$ref: '#/$defs/BGPAdvertisement'}}
  bgpPeers: {type: object, additionalProperties: {$ref: '#/$defs/BGPPeer'}}
  bfdProfiles: {type: object, additionalProperties: {$ref: '#/$defs/BFDProfile'}}
  communities: {type: object, additionalProperties: {$ref: '#/$defs/Community'}}
  keepObjects: {type: boolean}
  extraObjects: {type: array, items: {type: object, required: [apiVersion, kind]}}
  crds:
    type: object
    additionalProperties: false
    properties:
      global: {type: object}
      enabled: {type: boolean}
  rbac:
    type: object
    additionalProperties: false
    properties:
      create: {type: boolean}
      aggregateClusterRoles: {type: boolean}
  controller:
    type: object
    additionalProperties: false
    properties:
      replicas: {type: integer, minimum: 0, maximum: 10}
      logLevel: {$ref: '#/$defs/logLevelOrNone'}
      metricsPort: {$ref: '#/$defs/portOrNone'}
      probesPort: {$ref: '#/$defs/port'}
      podDisruptionBudget:
        type: object
        additionalProperties: false
        properties:
          enabled: {type: boolean}
          maxUnavailable: {$ref: '#/$defs/someAtOnce'}
      strategy: {type: object}
      resources: {type: object}
      priorityClassName: {type: string}
      runtimeClassName: {type: string}
      nodeSelector: {$ref: '#/$defs/strings'}
      tolerations: {$ref: '#/$defs/objects'}
      affinity: {type: object}
      topologySpreadConstraints: {$ref: '#/$defs/objects'}
      hostAliases: {$ref: '#/$defs/objects'}
      readinessProbe: {$ref: '#/$defs/probe'}
      livenessProbe: {$ref: '#/$defs/probe'}
      podSecurityContext: {type: object}
      securityContext: {type: object}
      extraArgs: {$ref: '#/$defs/flags'}
      extraEnv: {$ref: '#/$defs/objects'}
      volumes: {$ref: '#/$defs/objects'}
      volumeMounts: {$ref: '#/$defs/objects'}
      podAnnotations: {$ref: '#/$defs/strings'}
      podLabels: {$ref: '#/$defs/strings'}
      serviceAccount: {$ref: '#/$defs/serviceAccount'}
  speaker:
    type: object
    additionalProperties: false
    properties:
      logLevel: {$ref: '#/$defs/logLevelOrNone'}
      metricsPort: {$ref: '#/$defs/portOrNone'}
      probesPort: {$ref: '#/$defs/port'}
      stateDir: {type: string, pattern: '^(/.+)?$'}
      promiscuousInterfaces: {type: array, items: {type: string, minLength: 1}}
      dataplane:
        type: object
        additionalProperties: false
        properties:
          enabled: {type: boolean}
      updateStrategy:
        type: object
        additionalProperties: false
        properties:
          type: {enum: [RollingUpdate, OnDelete]}
          rollingUpdate:
            type: [object, 'null']
            additionalProperties: false
            properties:
              # No maxSurge: two speakers on one node need the same ports.
              maxUnavailable: {$ref: '#/$defs/someAtOnce'}
      terminationGracePeriodSeconds: {type: integer, minimum: 5}
      resources: {type: object}
      priorityClassName: {type: string}
      runtimeClassName: {type: string}
      nodeSelector: {$ref: '#/$defs/strings'}
      tolerations: {$ref: '#/$defs/objects'}
      affinity: {type: object}
      hostAliases: {$ref: '#/$defs/objects'}
      startupProbe: {$ref: '#/$defs/probe'}
      readinessProbe: {$ref: '#/$defs/probe'}
      livenessProbe: {$ref: '#/$defs/probe'}
      podSecurityContext: {type: object}
      securityContext: {type: object}
      extraCapabilities: {type: array, items: {enum: [SYS_NICE, NET_BIND_SERVICE]}}
      extraArgs: {$ref: '#/$defs/flags'}
      extraEnv: {$ref: '#/$defs/objects'}
      volumes: {$ref: '#/$defs/objects'}
      volumeMounts: {$ref: '#/$defs/objects'}
      podAnnotations: {$ref: '#/$defs/strings'}
      podLabels: {$ref: '#/$defs/strings'}
      serviceAccount: {$ref: '#/$defs/serviceAccount'}
  admissionPolicy:
    type: object
    additionalProperties: false
    properties:
      enabled: {type: boolean}
  networkPolicy:
    type: object
    additionalProperties: false
    properties:
      enabled: {type: boolean}
      metricsFrom: {$ref: '#/$defs/objects'}
  prometheus:
    type: object
    additionalProperties: false
    properties:
      secure:
        type: object
        additionalProperties: false
        properties:
          enabled: {type: boolean}
          authorization: {type: object}
          tlsConfig: {type: object}
      podMonitor: {$ref: '#/$defs/monitor'}
      serviceMonitor: {$ref: '#/$defs/monitor'}
      prometheusRule:
        type: object
        additionalProperties: false
        properties:
          enabled: {type: boolean}
          namespace: {type: string}
          labels: {$ref: '#/$defs/strings'}
          annotations: {$ref: '#/$defs/strings'}
          alerts:
            type: object
            additionalProperties:
              type: object
              additionalProperties: false
              properties:
                enabled: {type: boolean}
                expr: {type: string, minLength: 1}
                for: {$ref: '#/$defs/duration'}
                severity: {type: string, minLength: 1}
  dashboards:
    type: object
    additionalProperties: false
    properties:
      enabled: {type: boolean}
      namespace: {type: string}
      labels: {$ref: '#/$defs/strings'}
      annotations: {$ref: '#/$defs/strings'}
$defs:
  port: {type: integer, minimum: 1, maximum: 65535}
  portOrNone: {type: integer, minimum: 0, maximum: 65535}
  logLevelOrNone: {enum: ['', debug, info, warn, error]}
  strings: {type: object, additionalProperties: {type: string}}
  objects: {type: array, items: {type: object}}
  flags: {type: array, items: {type: string, pattern: '^--'}}
  duration: {type: string, pattern: '^([0-9]+(ms|s|m|h|d))+$'}
  someAtOnce:
    oneOf:
      - {type: integer, minimum: 1}
      - {type: string, pattern: '^([1-9][0-9]?|100)%$'}
  probe:
    type: object
    additionalProperties: false
    properties:
      initialDelaySeconds: {type: integer, minimum: 0}
      periodSeconds: {type: integer, minimum: 1}
      timeoutSeconds: {type: integer, minimum: 1}
      successThreshold: {type: integer, minimum: 1}
      failureThreshold: {type: integer, minimum: 1}
  serviceAccount:
    type: object
    additionalProperties: false
    properties:
      create: {type: boolean}
      name: {type: string}
      annotations: {$ref: '#/$defs/strings'}
  monitor:
    type: object
    additionalProperties: false
    properties:
      enabled: {type: boolean}
      namespace: {type: string}
      interval: {$ref: '#/$defs/duration'}
      scrapeTimeout: {type: string, pattern: '^([0-9]+(ms|s|m|h))*$'}
      labels: {$ref: '#/$defs/strings'}
      annotations: {$ref: '#/$defs/strings'}
      relabelings: {$ref: '#/$defs/objects'}
      metricRelabelings: {$ref: '#/$defs/objects'}
