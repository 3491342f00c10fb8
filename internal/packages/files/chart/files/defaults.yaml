# Generated from values.yaml by scripts/generate.
clusterId: ""
replicas: 3
image:
  repository: odradek
  tag: ""
  pullPolicy: ""
imagePullSecrets: []
storage:
  size: 20Gi
  className: ""
  additionalVolumes: []
resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}
tls:
  secret: ""
  keystore: tls-combined.pem
  truststore: ca.crt
users:
  secret: ""
  administrator: admin
  nodePasswordKey: node-password
  alternatePasswordKey: ""
external:
  enabled: false
  allowUnauthenticated: false
  type: LoadBalancer
  port: 9095
  domain: ""
  addresses: []
  nodeAddressTypes: [ExternalIP, InternalIP]
  bootstrapNodePort: 0
  firstNodePort: 0
  tlsSecret: ""
  annotations: {}
  externalTrafficPolicy: Cluster
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
networkPolicy:
  enabled: auto
  namespaces: []
registry:
  enabled: false
mirror:
  secret: ""
iceberg:
  catalogSecret: ""
rackAwareness:
  enabled: false
  nodeLabel: topology.kubernetes.io/zone
metrics:
  annotations: true
  serviceMonitor:
    enabled: false
    labels: {}
    interval: 30s
    endpoint: {}
  prometheusRule:
    enabled: false
    labels: {}
    selector: ""
    disabledAlerts: []
config: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
terminationGracePeriodSeconds: 60
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
readinessProbe: {periodSeconds: 5}
livenessProbe: {initialDelaySeconds: 10}
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
serviceAccount:
  name: ""
  annotations: {}
rbac:
  create: true
preflight:
  enabled: true
  allowUnreadyPods: false
  podAnnotations: {}
  podLabels: {}
scaleDownPolicy:
  enabled: false
operator:
  enabled: false
  adopt: false
  paused: false
  throttle: ""
  interval: 30s
  serviceAccount:
    name: ""
    annotations: {}
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  podAnnotations: {}
  podLabels: {}
schemaVersion: 2
