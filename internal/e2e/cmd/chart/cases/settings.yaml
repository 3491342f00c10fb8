# Values with which chart-check starts pods. Each property that affects listeners, security or storage must be in a
# case; the check sets all others to their defaults. A case has one replica, unless it sets replicas. secrets.go
# creates the Secrets.
#
#   client   flags that a client needs in addition to the chart's client.properties
#   scrape   the path that the Prometheus annotations must name; empty: there must be no annotations
#   merged   the node's value of each property to which the chart adds entries

- name: renamed listeners and other ports
  scrape: /metrics
  client: [-X, sasl.password=admin-password]
  merged:
    advertised.listeners: APPS://shop-0.shop.NAMESPACE.svc.cluster.local:19092,QUORUM://shop-0.shop.NAMESPACE.svc:19093,REPLICATION://shop-0.shop.NAMESPACE.svc:19094,LOCAL://127.0.0.1:19095
    listener.security.protocol.map: APPS:SASL_SSL,QUORUM:SASL_SSL,REPLICATION:SASL_SSL,LOCAL:PLAINTEXT
    super.users: User:node;User:admin
  values: |
    replicas: 3
    tls: {secret: certificate}
    users: {secret: users}
    metrics: {serviceMonitor: {enabled: true}}
    config:
      listeners: [APPS://:19092, QUORUM://0.0.0.0:19093, REPLICATION://:19094, LOCAL://127.0.0.1:19095]
      advertised.listeners: APPS://$(POD).shop.NAMESPACE.svc.cluster.local:19092
      listener.security.protocol.map: LOCAL:PLAINTEXT
      controller.listener.names: QUORUM
      inter.broker.listener.name: REPLICATION
      schema.registry.listener: :18081
      http.proxy.listener: :18082
      admin.listener: :8443
      admin.ssl: true
      super.users: [User:admin]
      node.id: hostname
      process.roles: [broker, controller]
      controller.quorum.auto.join.enable: true

- name: mutual TLS with PKCS 12 files
  scrape: /metrics
  client: [-X, ssl.keystore.password=changeit, -X, ssl.truststore.password=changeit]
  merged:
    listener.security.protocol.map: CLIENTS:SSL,CONTROLLER:SSL,NODES:SSL
  values: |
    extraVolumes: [{name: files, secret: {secretName: files}}]
    extraVolumeMounts: [{name: files, mountPath: /files, readOnly: true}]
    config:
      listener.security.protocol.map: [CLIENTS:SSL, CONTROLLER:SSL, NODES:SSL]
      ssl.keystore.type: PKCS12
      ssl.keystore.location: /files/keystore.p12
      ssl.keystore.password: changeit
      ssl.key.password: changeit
      ssl.truststore.type: PKCS12
      ssl.truststore.location: /files/truststore.p12
      ssl.truststore.password: changeit
      ssl.client.auth: required
      ssl.allow.dn.changes: true
      ssl.allow.san.changes: true
      ssl.principal.mapping.rules: ["RULE:^CN=(.*)$/$1/", DEFAULT]
      ssl.enabled.protocols: [TLSv1.2]
      ssl.cipher.suites: [TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256]
      ssl.endpoint.identification.algorithm: https
      authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      authorizer.enable: true
      super.users: User:node
      allow.everyone.if.no.acl.found: false
      authorizer.groups.certificate.attribute: OU
      authorizer.groups.claim: groups
      authorizer.groups.claim.delimiter: space
      authorizer.groups.claim.required: false

- name: PEM text from a Secret, and an admin token
  scrape: /metrics
  client: [-X, ssl.truststore.location=/etc/odradek/tls/ca.crt]
  values: |
    tls: {secret: certificate}
    extraVolumes: [{name: files, secret: {secretName: files}}]
    extraVolumeMounts: [{name: files, mountPath: /files, readOnly: true}]
    extraEnv:
      - {name: KEY, valueFrom: {secretKeyRef: {name: certificate, key: tls.key}}}
      - {name: CHAIN, valueFrom: {secretKeyRef: {name: certificate, key: tls.crt}}}
      - {name: CA, valueFrom: {secretKeyRef: {name: certificate, key: ca.crt}}}
    metrics:
      serviceMonitor:
        enabled: true
        endpoint:
          authorization: {credentials: {name: files, key: token}}
          tlsConfig: {serverName: shop.NAMESPACE.svc}
    config:
      ssl.keystore.key: $(KEY)
      ssl.keystore.certificate.chain: $(CHAIN)
      ssl.truststore.certificates: $(CA)
      admin.ssl: true
      admin.ssl.keystore.location: /files/node.pem
      admin.token.file: /files/token

- name: OAuth next to SCRAM, with the Secret format of the released chart
  scrape: /metrics
  client: [-X, sasl.password=admin-password]
  values: |
    tls: {secret: combined}
    users: {secret: users}
    extraVolumes: [{name: files, secret: {secretName: files}}]
    extraVolumeMounts: [{name: files, mountPath: /files, readOnly: true}]
    config:
      sasl.enabled.mechanisms: [OAUTHBEARER]
      sasl.oauthbearer.jwks.endpoint.url: https://idp.test/keys
      sasl.oauthbearer.jwks.endpoint.refresh.ms: 600000
      sasl.oauthbearer.jwks.endpoint.retry.backoff.ms: 5000
      sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms: 20000
      sasl.oauthbearer.expected.issuer: https://idp.test
      sasl.oauthbearer.expected.audience: [kafka, odradek]
      sasl.oauthbearer.allow.unverified.audience: false
      sasl.oauthbearer.allow.unverified.issuer: false
      sasl.oauthbearer.clock.skew.seconds: 10
      sasl.oauthbearer.sub.claim.name: email
      sasl.oauthbearer.token.endpoint.url: https://idp.test/token
      sasl.oauthbearer.client.credentials.client.id: nodes
      sasl.oauthbearer.client.credentials.client.secret: pa$$word
      sasl.oauthbearer.scope: kafka
      sasl.login.callback.handler.class: org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
      sasl.login.read.timeout.ms: 5000
      sasl.login.retry.backoff.ms: 200
      sasl.login.retry.backoff.max.ms: 5000
      sasl.server.max.receive.size: 100000
      connections.max.reauth.ms: 3600000
      delegation.token.secret.key: a-long-secret
      delegation.token.alternate.secret.key: another-long-secret
      delegation.token.expiry.time.ms: 3600000
      delegation.token.max.lifetime.ms: 7200000
      delegation.token.expiry.check.interval.ms: 60000
      admin.ssl: true
      console.mode: read
      console.url: https://console.test
      console.oidc.client.id: console
      console.oidc.client.secret.file: /files/token
      console.oidc.audience: kafka
      console.oidc.scope: [openid, offline_access]

- name: SASL/PLAIN without the chart's users, and a static quorum
  scrape: /metrics
  client: [-X, sasl.mechanism=PLAIN, -X, sasl.username=app, -X, sasl.password=$(POD)$$]
  values: |
    config:
      listeners: [SASL_PLAINTEXT://:9092, CONTROLLER://:9093]
      security.inter.broker.protocol: SASL_PLAINTEXT
      sasl.enabled.mechanisms: PLAIN
      sasl.mechanism.inter.broker.protocol: PLAIN
      sasl.mechanism.controller.protocol: PLAIN
      sasl.kerberos.service.name: kafka
      sasl.kerberos.principal.to.local.rules: ["RULE:[1:$1@$0](.*@PARTNER.COM)s/@.*//L", DEFAULT]
      sasl.jaas.config: >-
        org.apache.kafka.common.security.plain.PlainLoginModule required
        username="app" password="$(POD)$$" user_app="$(POD)$$";
      controller.quorum.voters: 0@shop-0.shop.NAMESPACE.svc:9093

- name: several volumes, and an admin listener on loopback
  values: |
    storage: {additionalVolumes: [{name: disk2, size: 1Gi}, {name: metadata, size: 1Gi}]}
    extraVolumes: [{name: scratch, emptyDir: {}}]
    extraVolumeMounts: [{name: scratch, mountPath: /scratch}]
    config:
      log.dirs: [/var/lib/odradek/a, /var/lib/odradek/b, /var/lib/odradek-disk2/data]
      cordoned.log.dirs: /var/lib/odradek/b
      metadata.log.dir: /var/lib/odradek-metadata/log
      recorder.path: /scratch/recording
      mirror.sources.dir: /scratch/mirrors
      admin.listener: 127.0.0.1:9000
      console.hosts: [console.test]
      controller.quorum.bootstrap.servers: [shop-0.shop.NAMESPACE.svc:9093]
      broker.id: -1

- name: a log directory at the root of its volume
  scrape: /metrics/detail
  values: |
    config:
      log.dirs: /var/lib/odradek
