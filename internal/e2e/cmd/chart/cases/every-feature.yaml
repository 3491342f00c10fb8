# Values that enable every feature of the chart. kubernetes-check installs them.
tls: {secret: certificate}
users: {secret: users}
external:
  enabled: true
  tlsSecret: external-certificate
  annotations: {example.test/name: $(POD).example.test}
  externalTrafficPolicy: Local
  loadBalancerSourceRanges: [127.0.0.0/8]
registry: {enabled: true}
rackAwareness: {enabled: true}
scaleDownPolicy: {enabled: true}
storage:
  additionalVolumes: [{name: disk2, size: 1Gi}]
metrics:
  serviceMonitor:
    enabled: true
    labels: {release: prometheus}
    endpoint: {authorization: {credentials: {name: files, key: token}}}
config:
  admin.ssl: true
  admin.token.file: /files/token
  offsets.topic.num.partitions: 5
image: {pullPolicy: IfNotPresent}
imagePullSecrets: [{name: registry}]
nodeSelector: {pool: brokers}
tolerations: [{key: dedicated, operator: Exists}]
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: Exists}]}]
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}
podAnnotations: {example.test/owner: payments}
podLabels: {team: payments}
extraEnv: [{name: GOMAXPROCS, value: "2"}]
extraVolumes: [{name: files, secret: {secretName: files}}]
extraVolumeMounts: [{name: files, mountPath: /files, readOnly: true}]
