# Cluster ID (required). Never change it after the first install. To generate one, run:
#   head -c 16 /dev/urandom | basenc --base64url | head -c 22
clusterId: ""

# Number of nodes. You can scale up at any time. Before you scale down, run `odradek broker drain` and
# `odradek quorum remove` for each node that will be removed.
replicas: 3

image:
  repository: odradek # the image name in your registry
  tag: "" # if empty, the chart's appVersion

storage:
  size: 20Gi # size of each node's persistent volume
  className: "" # if empty, the default storage class

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}

# To enable TLS on all Kafka protocol listeners, set tls.secret to the name of a Secret. The certificate must be valid
# for *.RELEASE.NAMESPACE.svc and RELEASE.NAMESPACE.svc. Nodes reload a renewed certificate without a restart.
tls:
  secret: ""
  keystore: tls-combined.pem # Secret key with the private key and certificate (cert-manager's CombinedPEM format)
  truststore: ca.crt # Secret key with the CA certificate

# To enable SCRAM authentication and ACLs, set users.secret to the name of a Secret. This requires tls.secret.
# The Secret must have these keys:
#   node-password   password with which nodes authenticate to each other; no quotes, backslashes or newlines
#   first-users     initial users of a new cluster, one per line: SCRAM-SHA-512=[name=admin,password=…]
users:
  secret: ""
  administrator: admin # super user, who has all permissions

metrics:
  annotations: true # add prometheus.io annotations, so that Prometheus scrapes port 9644

# Broker properties, as in server.properties. A change causes a rolling restart.
config: {}
