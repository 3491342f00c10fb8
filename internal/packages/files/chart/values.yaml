# See docs/operations/kubernetes.md. An invalid value fails the install, and an unknown one causes a warning.

# Cluster ID (required). Never change it after the first install. To generate one, run:
#   head -c 16 /dev/urandom | basenc --base64url | tr - _ | head -c 22
clusterId: ""

# Number of nodes. You can scale up at any time. Before you scale down without the operator, run
# `odradek broker drain` and `odradek quorum remove` for each node that will be removed. Otherwise the upgrade fails.
replicas: 3

image:
  repository: odradek # the image name in your registry
  tag: "" # if empty, the chart's appVersion
  pullPolicy: "" # if empty, the Kubernetes default
imagePullSecrets: [] # for example [{name: registry}]

# Kubernetes does not let you change these values after the install. With the operator, you can raise the sizes.
storage:
  size: 20Gi # size of each node's persistent volume
  className: "" # if empty, the default storage class
  additionalVolumes: [] # more log directories for each node, for example [{name: disk2, size: 1Ti, className: hdd}]

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}

# To enable TLS on all Kafka protocol listeners, set tls.secret to the name of a kubernetes.io/tls Secret. The
# certificate must be valid for *.RELEASE.NAMESPACE.svc and RELEASE.NAMESPACE.svc. Nodes reload a renewed certificate
# without a restart.
tls:
  secret: ""
  # Secret key with the private key and the certificate. If the Secret has no tls-combined.pem, the node uses tls.key
  # and tls.crt.
  keystore: tls-combined.pem
  truststore: ca.crt # Secret key with the CA certificate; if empty, the node trusts the public CAs

# To enable SCRAM authentication and ACLs, set users.secret to the name of a Secret. This requires tls.secret.
# The Secret must have these keys:
#   node-password   password with which nodes authenticate to each other; no quotes, backslashes or newlines
#   first-users     initial users of a new cluster, one per line: SCRAM-SHA-512=[name=admin,password=…]
users:
  secret: ""
  administrator: admin # super user, who has all permissions
  # Never edit a password that the nodes use. Rotate it with these values, as docs/operations/kubernetes.md describes.
  nodePasswordKey: node-password # Secret key with the password that the nodes send and accept
  alternatePasswordKey: "" # Secret key with another password that they accept

# Access from outside the Kubernetes cluster: one Service for each pod, and one for bootstrapping. The listener
# EXTERNAL has the same TLS and authentication settings as the listener for clients inside the cluster.
external:
  enabled: false
  allowUnauthenticated: false # enable external access even though anyone who reaches it can read and delete all data
  type: LoadBalancer # or NodePort
  port: 9095 # port of the Services
  # Each pod advertises the address of its load balancer or of its Kubernetes node, unless you set one of these two:
  domain: "" # pod RELEASE-0 advertises RELEASE-0.DOMAIN
  addresses: [] # HOST or HOST:PORT for pod 0, pod 1 and so on
  nodeAddressTypes: [ExternalIP, InternalIP] # NodePort: the node address to advertise, in order of preference
  bootstrapNodePort: 0 # with 0, Kubernetes chooses a port
  firstNodePort: 0 # node port of pod 0; pod N uses this port plus N; with 0, Kubernetes chooses the ports
  tlsSecret: "" # a kubernetes.io/tls Secret for the external names; if empty, tls.secret must cover them
  annotations: {} # of each Service; $(POD) in a value becomes the pod's name, or RELEASE for the bootstrap Service
  externalTrafficPolicy: Cluster # Local preserves the addresses of clients
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

# A NetworkPolicy that admits only the pods of the release's namespace. It leaves open the listener EXTERNAL, and the
# admin listener unless that serves the console.
networkPolicy:
  enabled: auto # true, false or auto: for a cluster without authentication, but an upgrade never adds the policy
  namespaces: [] # the names of other namespaces to admit

# Serve the schema registry on port 8081 of each pod, with the same TLS certificate, users and ACLs as Kafka clients.
registry:
  enabled: false

# Enable cluster mirroring. The Secret has a key NAME.properties for the source of each mirror, and any files that these
# name. The pods mount it at /etc/odradek/mirrors.
mirror:
  secret: ""

# Use a REST catalog for Iceberg tables, which need iceberg.url under config. The Secret has the key catalog.properties.
# The pods mount it at /etc/odradek/iceberg.
iceberg:
  catalogSecret: ""

# Set broker.rack from a label of the pod's Kubernetes node. The chart then creates a ClusterRole that can read nodes.
rackAwareness:
  enabled: false
  nodeLabel: topology.kubernetes.io/zone

metrics:
  annotations: true # add prometheus.io annotations, so that Prometheus scrapes the admin listener
  serviceMonitor: # for the Prometheus Operator
    enabled: false
    labels: {}
    interval: 30s
    # More fields of the endpoint, such as basicAuth, authorization, tlsConfig or relabelings. On a cluster with
    # authentication, Prometheus needs basicAuth or authorization to scrape the metrics of topics and groups.
    endpoint: {}
  prometheusRule: # the alerts of files/alerts.yml, for the Prometheus Operator
    enabled: false
    labels: {}
    # The label matchers that select this cluster's nodes, such as job="kafka". By default, the alerts select the
    # targets of the ServiceMonitor.
    selector: ""
    disabledAlerts: [] # names, such as OdradekConsumerLag

# Broker properties, as in server.properties. A change causes a rolling restart. In a value, $(POD) becomes the name of
# the pod, and $(NAME) becomes the variable NAME from extraEnv.
config: {}

nodeSelector: {}
tolerations: []
affinity: {} # unless you set podAntiAffinity, the pods prefer different nodes
topologySpreadConstraints: [] # a constraint without labelSelector applies to the pods of this release
priorityClassName: ""
podAnnotations: {}
podLabels: {}
terminationGracePeriodSeconds: 60

# To let the platform assign the IDs, as OpenShift does, set runAsUser, runAsGroup and fsGroup to null.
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

# Timing of the probes. Their port and scheme follow admin.listener and admin.ssl.
readinessProbe: {periodSeconds: 5}
livenessProbe: {initialDelaySeconds: 10}

extraArgs: [] # flags of `odradek serve`
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

serviceAccount:
  name: "" # an existing service account; if empty, the chart creates one when it needs one
  annotations: {} # of the service account that the chart creates
rbac:
  create: true # create the roles that external access, rack awareness and the operator need

# Before each upgrade and rollback, a Job checks the new configuration and rejects an unsafe restart or scale-down.
preflight:
  enabled: true
  allowUnreadyPods: false # upgrade even if a pod other than the highest is unready, which can stop the quorum
  podAnnotations: {}
  podLabels: {}

# Also reject a scale-down with kubectl or an autoscaler. This creates a ValidatingAdmissionPolicy, which requires
# Kubernetes 1.30 and the permissions of a cluster administrator.
scaleDownPolicy:
  enabled: false

# The operator restarts pods only when that is safe, drains and fills brokers when replicas changes, grows volumes, and
# applies OdradekTopic and OdradekUser resources. It is a preview; see docs/operations/kubernetes-operator.md.
operator:
  enabled: false # apply the output of `odradek-operator crds` first
  adopt: false # on a running cluster, upgrade with this value before you enable the operator
  paused: false # the operator changes nothing except the PodDisruptionBudget
  throttle: "" # bytes per second for each broker in reassignments, such as 50MB; if empty, it depends on the traffic
  interval: 30s # time between checks of topics and users
  serviceAccount: # for CSI volumes that need a workload identity
    name: "" # an existing service account, which gets the operator's Role; if empty, the chart creates one
    annotations: {} # of the service account that the chart creates
  resources:
    requests: {cpu: 50m, memory: 128Mi}
    limits: {memory: 512Mi}
  podAnnotations: {}
  podLabels: {}

# Do not change this value. The chart uses it to detect `helm upgrade --reuse-values` from a chart with fewer values.
schemaVersion: 2
