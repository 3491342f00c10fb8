# Values that chart-check renders. The output must contain each text of has and none of lacks, or Helm must fail with
# the text of error. With notes, the output is NOTES.txt. chart-check -short runs only the cases with short.

# The forms of a property.
- short: true
  values: |
    config:
      log.retention.ms: 604800000
      log.cleaner.min.cleanable.ratio: 0.25
      log.cleaner.io.max.bytes.per.second: 1.7976931348623157E308
      log.flush.interval.messages: 9223372036854775807
      log.retention.bytes: -1
      log.roll.ms: "9007199254740993"
      log.cleanup.policy: [compact, delete]
      super.users: [User:a, "User:CN=b,O=c"]
      auto.create.topics.enable: false
      console.mode: off
      Num.Partitions: 4
      broker.rack: null
      cluster.name: "a \"b\" \\ $(HOME) $$ {{ c }} #d\ne"
      machine.name: $(POD)
      delegation.token.secret.key: $(POD)
      message: {max: {bytes: 2000000}}
  flags: [--set, config.log.retention.hours=720, --set, 'config.log.segment\.bytes=1048576']
  has:
    - 'LOG_RETENTION_MS, value: "604800000"'
    - 'RATIO, value: "0.25"'
    - 'PER_SECOND, value: "1.7976931348623157e+308"'
    - 'INTERVAL_MESSAGES, value: "9223372036854775807"'
    - 'RETENTION_BYTES, value: "-1"'
    - 'ROLL_MS, value: "9007199254740993"'
    - 'POLICY, value: "compact,delete"'
    - 'SUPER_USERS, value: "User:a;User:CN=b,O=c"'
    - 'TOPICS_ENABLE, value: "false"'
    - 'CONSOLE_MODE, value: "off"'
    - 'NUM_PARTITIONS, value: "4"'
    - 'CLUSTER_NAME, value: "a \"b\" \\ $$(HOME) $$$$ {{ c }} #d\ne"'
    - 'MACHINE_NAME, value: "$(POD)"'
    - 'SECRET_KEY, value: "$$(POD)"'
    - 'MESSAGE_MAX_BYTES, value: "2000000"'
    - 'RETENTION_HOURS, value: "720"'
    - 'SEGMENT_BYTES, value: "1048576"'
  lacks: [BROKER_RACK]
- {short: true, values: "config: {log.retention.hour: 1}", has: [WARNING, is not a broker property]}
- {values: "config: {retention.ms: 1}", has: [WARNING, is not a broker property]}
- {values: "config: {listener.name.clients.ssl.clientauth: required}", has: [WARNING, is not a broker property]}
- {values: "config: {listener.name.client.ssl.client.auth: required}", has: [WARNING, applies to no listener]}
- {short: true, values: "config: {log.retention.hours: 30d}", error: expected an integer}
- {values: "config: {num.partitions: 1.5}", error: expected an integer}
- {values: "config: {num.partitions: 0}", error: expected an integer from 1}
- {values: "config: {log.retention.ms: '9223372036854775808'}", error: expected an integer}
- {values: "config: {log.retention.ms: 9007199254740993}", has: [WARNING, quote it]}
- {values: "config: {cluster.name: 1.10}", has: [WARNING, quote it]}
- {values: "config: {ssl.key.password: no}", has: [WARNING, quote it]}
- {values: "config: {log.cleaner.min.cleanable.ratio: 50}", error: from 0 to 1}
- {values: "config: {delete.topic.enable: 1}", error: true or false}
- {values: "config: {log.cleanup.policy: [compact, remove]}", error: expected one of}
- {values: "config: {log.preallocate: true}", error: no other value}
- {values: "config: {num.partitions: [1, 2]}", error: not a list}
- {values: "config: {super.users: [{User: a}]}", error: must be strings}
- {values: "config: {num.partitions: 1}", flags: [--set, config.num.partitions=2], has: [overrides the nested]}

# Properties that cannot work in a pod.
- {short: true, values: "config: {log.dirs: /data}", error: not on a writable volume}
- {values: "config: {metadata.log.dir: /var/lib/odradek/../metadata}", error: not on a writable volume}
- {values: "config: {recorder.path: /etc/odradek/client}", has: [WARNING, not on a writable volume]}
- {values: "config: {admin.token.file: /etc/odradek/token}", has: [WARNING, not on a volume]}
- {short: true, values: "config: {log.dir: /var/lib/odradek/a}", has: [WARNING, set log.dirs]}
- {values: "config: {node.id: 1}", error: from the name of its pod}
- {values: "config: {admin.listener: ''}", error: the probes need admin.listener}
- {values: "config: {admin.listener: ':9092'}", error: both use port 9092}
- {values: "config: {admin.ssl: true}", error: needs a certificate}
- {values: "config: {listeners: 'PLAINTEXT://:9092'}", error: has no listener CONTROLLER}
- {values: "config: {listeners: 'CLIENTS://:0,CONTROLLER://:9093,NODES://:9094'}", error: needs a port}
- {values: "config: {listeners: 'CONTROLLER://:9093,NODES://localhost:9094'}", error: loopback address}
- {values: "config: {advertised.listeners: 'OUT://a:1'}", error: but listeners does not}
- {values: "config: {listener.security.protocol.map: 'CLIENTS:SSL'}", error: has no certificate}
- {values: "config: {controller.quorum.voters: '0@a:1,1@b:1'}", error: does not list node 2}
- {values: "config: {process.roles: broker}", error: lacks controller}
- values: "config: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}"
  error: would deny the nodes

# Other values.
- {short: true, values: "nodeSelectors: {a: b}", has: [WARNING, nodeSelectors]}
- {values: "tls: {secretName: a}", has: [WARNING, secretName]}
- {values: "podSecurityContext: {runAsUsr: 1}", error: runAsUsr}
- {values: "external: {type: Ingress}", error: type}
- {flags: [--set, clusterId=], error: clusterId is required}
- {values: "replicas: 0", error: at least 1}
- {values: "users: {secret: users}", error: needs tls.secret}
- {values: "external: {enabled: true, addresses: [a, b]}", error: 2 entries for 3 replicas}
- {values: "external: {enabled: true, tlsSecret: a}", error: does not use TLS}
- {values: "external: {enabled: true, firstNodePort: 30000, bootstrapNodePort: 30002}", error: port of pod 2}
- {values: "{rackAwareness: {enabled: true}, config: {broker.rack: a}}", error: remove broker.rack}
- {values: "extraEnv: [{name: KAFKA_ADMIN_SSL, value: 'true'}]", error: the chart manages}
- {values: "extraArgs: [--set=admin.ssl=true]", error: cannot follow --set}
- {values: "extraVolumes: [{name: data, emptyDir: {}}]", error: two volumes}
- {values: "podLabels: {app.kubernetes.io/name: a}", error: the chart sets the label}
- short: true
  values: |
    podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
    priorityClassName: high
    serviceAccount: {name: mine}
    rbac: {create: false}
    external: {enabled: true, allowUnauthenticated: true, type: NodePort, firstNodePort: 30000, domain: example.test}
    config: {advertised.listeners: "CLIENTS://$(POD).example.test:9092"}
  has:
    - 'priorityClassName: "high"'
    - 'serviceAccountName: "mine"'
    - "nodePort: 30002"
    - --domain=example.test
    - CLIENTS://$(POD).example.test:9092,CONTROLLER://$(POD).shop.prod.svc:9093
  lacks: [runAsUser, "kind: Role", "kind: ServiceAccount", --node-address-type]
- {values: "{podSecurityContext: null, securityContext: null}", lacks: [securityContext]}

# Values of the released chart. It needed no RBAC objects, and its images lack the preflight command.
- short: true
  values: |
    replicas: "2"
    image: {repository: registry.test/odradek, tag: 1.9.0}
    storage: {size: 1Ti, className: fast}
    resources: null
    tls: {secret: certificate, keystore: node.pem, truststore: root.pem}
    users: {secret: users, administrator: root}
    metrics: {annotations: false}
    config: {num.io.threads: 8}
    global: {a: b}
  has: ["replicas: 2", registry.test/odradek:1.9.0, /tls/node.pem, /tls/root.pem, "User:node;User:root", IO_THREADS]
  lacks: [prometheus.io, "kind: Job", rbac., initContainers]
- {values: "{image: {tag: 2}, config: null, tls: {secret: null}}", has: ['"odradek:2"', "kind: Job"]}
- {flags: [--set, clusterId=1234567890], has: ['"1234567890"']}
- values: "{schemaVersion: null, external: null, preflight: {enabled: false}, metrics: {annotations: false}}"
  lacks: ["kind: Job", prometheus.io] # as with --reuse-values
- {values: "image: {tag: 1.10.0-corp}", has: ["kind: Job"]}

# The override of the readiness check. --reuse-values omits the value.
- {short: true, values: "preflight: {allowUnreadyPods: true}", has: [--allow-unready-pods]}
- {values: "preflight: {allowUnreadyPods: null}", has: ["kind: Job"], lacks: [--allow-unready-pods]}

# The notes.
- notes: true
  has: ["bootstrap.servers=shop.prod.svc:9092", authentication is disabled]
  lacks: [security.protocol]
- notes: true
  values: "{tls: {secret: a}, external: {enabled: true, allowUnauthenticated: true}, config: {num.io.threads: 8}}"
  has: [security.protocol=SSL, authentication is disabled, EXTERNAL accepts clients, "no effect in Odradek: num.io"]
- notes: true
  values: "config: {log.dirs: /var/lib/odradek/, controller.quorum.auto.join.enable: false}"
  has: [Set recorder.path, odradek quorum add]
- notes: true
  short: true
  values: "{tls: {secret: a}, users: {secret: b}}"
  has: [security.protocol=SASL_SSL, sasl.mechanism=SCRAM-SHA-512]
  lacks: [WARNING]

# A cluster without authentication stays inside its namespace, but an upgrade takes no access away.
- {short: true, values: "external: {enabled: true}", error: external.allowUnauthenticated}
- {values: "external: {enabled: true}", flags: [--is-upgrade], has: [shop-external], lacks: ["kind: NetworkPolicy"]}
- {short: true, has: ["kind: NetworkPolicy", 'metadata.name: "prod"', 'ports: [{"port":9644}]', network-policy]}
- values: |
    networkPolicy: {namespaces: [apps]}
    external: {enabled: true, allowUnauthenticated: true}
    config: {console.mode: read}
  has: ['metadata.name: "prod"', 'metadata.name: "apps"', 'ports: [{"port":9095}]']
- {values: "networkPolicy: {enabled: false}", lacks: ["kind: NetworkPolicy"]}
- {values: "networkPolicy: {enabled: true}", flags: [--is-upgrade], has: ["kind: NetworkPolicy"]}
- {values: "networkPolicy: null", flags: [--is-upgrade], lacks: ["kind: NetworkPolicy"]} # as with --reuse-values
- {values: "{tls: {secret: a}, users: {secret: b}, external: {enabled: true}}", lacks: ["kind: NetworkPolicy"]}

# Prometheus sends credentials over HTTPS.
- values: &scraper |
    tls: {secret: a}
    users: {secret: b}
    metrics: {serviceMonitor: {enabled: true, endpoint: {basicAuth: {username: {name: c, key: d}}}}}
  has: ['"scheme":"https"', '"serverName":"shop.prod.svc"']
- {values: *scraper, flags: [--set, config.admin.ssl=false], has: ['"scheme":"http"'], lacks: [serverName]}

# Cluster mirroring.
- flags: [--set, mirror.secret=sources]
  has: ['MIRROR_SOURCES_DIR, value: "/etc/odradek/mirrors"', '"secretName":"sources"']
- {flags: [--set, mirror=null], lacks: [MIRROR_SOURCES_DIR]}

# Iceberg tables.
- flags: [--set, iceberg.catalogSecret=catalog, --set, 'config.iceberg\.url=s3://lake?region=us-east-1']
  has: ['ICEBERG_CATALOG_FILE, value: "/etc/odradek/iceberg/catalog.properties"', '"secretName":"catalog"']
- {flags: [--set, iceberg=null], lacks: [ICEBERG_CATALOG_FILE]}

# The schema registry.
- short: true
  flags: [--set, 'registry.enabled=true,tls.secret=certificate']
  has: ['REGISTRY_LISTENER, value: ":8081"', 'REGISTRY_SSL, value: "true"', '{name: registry, port: 8081}']
- {flags: [--set, registry=null], lacks: [SCHEMA_REGISTRY, 'name: registry']}
- {flags: [--set, registry.enabled=true], notes: true, has: ['schema.registry.url=http://']}
- {flags: [--set, 'registry.enabled=true,config.admin.listener=:8081'], error: both use port 8081}
- {flags: [--set, 'registry.enabled=true,config.schema.registry.ssl=true'], error: needs a certificate}

# The operator.
- {short: true, values: "operator: null", lacks: [operator, resource-policy]} # as with --reuse-values
- short: true
  values: |
    operator: {enabled: true, throttle: 50000000}
    external: {enabled: true, allowUnauthenticated: true, type: NodePort, firstNodePort: 30000}
  has: ["kind: OdradekCluster", "kind: Deployment", 'throttle: "50000000"', '"nodePort":30000', "- --operator"]
  lacks: ["kind: StatefulSet", "kind: PodDisruptionBudget", shop-0-external, RollingUpdate, resource-policy]
- values: "{operator: {adopt: true}, external: {enabled: true, allowUnauthenticated: true}}"
  has: ["kind: StatefulSet", '"helm.sh/resource-policy": "keep"', Prune=false, "operator: adopt"]
  lacks: ["kind: Deployment"]
- {values: "{operator: {enabled: true}, rbac: {create: false}}", has: ["kind: Deployment"], lacks: ["kind: Role"]}
- {values: "operator: {enabled: true, resources: {limits: {cpu: 1}}}", lacks: [WARNING]}
- {values: "operator: {enable: true}", has: [operator.enable is not a value]}
- {values: "operator: {interval: 0s}", error: interval}
- values: "{operator: {enabled: true}, config: {process.roles: controller, listeners: 'CONTROLLER://:9093'}}"
  error: needs nodes with the broker role
- {values: "operator: {enabled: true}", notes: true, has: [odradekcluster/shop], lacks: [rollout status, drain each]}

# CSI volumes that need a workload identity.
- values: &csi |
    operator: {enabled: true}
    extraVolumes: [{name: vault, csi: {driver: secrets-store.csi.k8s.io}}]
    extraVolumeMounts: [{name: vault, mountPath: /vault}]
  flags: [--show-only, templates/operator.yaml]
  has: [secrets-store]
- {values: *csi, flags: [--show-only, templates/operator.yaml, --set, serviceAccount.name=kafka], lacks: [vault]}
- {values: *csi, flags: [--show-only, templates/preflight.yaml, --set, serviceAccount.annotations.a=b], lacks: [vault]}
- values: *csi
  flags: [--set, 'serviceAccount.name=kafka,config.ssl.keystore.location=/vault/node.pem']
  has: [set operator.serviceAccount]
- short: true
  values: *csi
  flags: [--show-only, templates/operator.yaml, --set, 'serviceAccount.name=kafka,operator.serviceAccount.name=own']
  has: [secrets-store, 'serviceAccountName: "own"', 'kind: ServiceAccount, name: "own"']
  lacks: ["kind: ServiceAccount\n"]
- values: *csi
  flags: [--show-only, templates/operator.yaml, --set, 'serviceAccount.name=k,operator.serviceAccount.annotations.a=b']
  has: [secrets-store, 'annotations: {"a":"b"}']

# Rotation of the node password.
- short: true
  values: "{tls: {secret: t}, users: {secret: u, nodePasswordKey: '2027', alternatePasswordKey: old}}"
  has: ['key: "2027"', 'key: "old"', 'alternate_user_node=\"$(NODE_ALTERNATE_PASSWORD)\";']
- values: "{tls: {secret: t}, users: {secret: u, nodePasswordKey: null, alternatePasswordKey: null}}"
  has: ["key: node-password"]
  lacks: [ALTERNATE, password-keys]

# Alerts.
- {values: "metrics: {serviceMonitor: {enabled: true}}", lacks: [PrometheusRule]}
- {short: true, values: "metrics: {prometheusRule: null}", lacks: [PrometheusRule]} # as with --reuse-values
- short: true
  values: "metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true, labels: {release: p}}}"
  flags: [--show-only, templates/prometheus-rule.yaml]
  has: ['up{job="shop", namespace="prod"} == 0', '"release":"p"', "{{ $labels.instance }}", OdradekConsumerLag]
  lacks: ["odradek.*"]
- values: |
    metrics: {prometheusRule: {enabled: true, selector: 'job="pods", app=~"a|b"', disabledAlerts: [OdradekConsumerLag]}}
  has: ['up{job="pods", app=~"a|b"} == 0']
  lacks: [OdradekConsumerLag, WARNING]
- {values: "metrics: {prometheusRule: {enabled: true}}", error: set metrics.serviceMonitor.enabled}
- {values: "metrics: {prometheusRule: {enabled: true, selector: job=kafka}}", error: selector}
- values: "metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true, disabledAlerts: [ConsumerLag]}}"
  error: there is no alert "ConsumerLag"
