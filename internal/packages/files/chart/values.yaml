# The id of the cluster, the same for all its life. Draw one: head -c 16 /dev/urandom | basenc --base64url | head -c 22
clusterId: ""

# Nodes. More can come at any time. Before one goes: odradek broker drain, and odradek quorum remove.
replicas: 3

image:
  repository: odradek # as your registry has it
  tag: "" # empty: the chart's appVersion

storage:
  size: 20Gi
  className: "" # empty: the default class

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}

# With a secret all listeners of the Kafka protocol speak TLS. Its certificate names *.RELEASE.NAMESPACE.svc, and
# RELEASE.NAMESPACE.svc. Nodes read a renewed one by themselves.
tls:
  secret: ""
  keystore: tls-combined.pem # its entry with the key and the certificate, as cert-manager's output format CombinedPEM
  truststore: ca.crt

# With a secret clients log in by SCRAM, and ACLs count. It needs tls.secret. Its entries:
#   node-password   by which nodes log in to one another; without quotes, backslashes or a line's end
#   first-users     whom a new cluster begins with: SCRAM-SHA-512=[name=admin,password=…]
users:
  secret: ""
  administrator: admin # may do everything

metrics:
  annotations: true # by which Prometheus finds port 9644

# Keys of server.properties. A change restarts the nodes, one after the other.
config: {}
