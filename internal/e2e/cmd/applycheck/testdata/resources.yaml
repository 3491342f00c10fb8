# Every kind of resource, with config values that brokers return in another spelling.
kind: Topic
name: apply.orders
partitions: 2
replicationFactor: 1
config:
  cleanup.policy: [delete, " compact"]
  compression.type: zstd
  max.message.bytes: +0002097152
  min.cleanable.dirty.ratio: 0.00010
  retention.ms: 7d
  retention.bytes: 1.073741824e+09
  unclean.leader.election.enable: "TRUE"
---
kind: Topic
name: apply.defaults
config:
  cleanup.policy: ""
  min.cleanable.dirty.ratio: 1
---
kind: User
name: apply-ann
password: {env: APPLY_PASSWORD}
---
kind: ACL
principal: apply-ann
rules:
  - {resource: topic, name: apply., patternType: prefixed, operations: [read, write]}
  - {resource: topic, name: "*", operations: all, permission: deny, host: 192.0.2.7}
  - {resource: topic, name: "*", operations: describe, host: 192.0.2.0/24}
  - {resource: cluster, operations: [idempotentWrite]}
  - {resource: transactionalId, name: "007", operations: [write, twoPhaseCommit]}
  - {resource: user, name: "User:apply-bob", operations: [createTokens, describeTokens]}
  - {resource: delegationToken, name: "null", operations: [describe]}
---
kind: Quota
user: apply-ann
clientId: <default>
limits: {producer_byte_rate: 10MB, request_percentage: 12.5}
---
kind: Quota
clientId: "apply client: ä"
limits: {consumer_byte_rate: 1000}
---
kind: Quota
ip: 192.0.2.7
limits: {connection_creation_rate: 20}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: apply-bob}
spec:
  authentication: {type: tls-external}
  authorization:
    type: simple
    acls:
      - {resource: {type: group, name: bob-, patternType: prefix}, operations: [Read]}
  quotas: {controllerMutationRate: 0.5}
