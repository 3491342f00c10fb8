apiVersion: v1
items:
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaTopic
  metadata:
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: |
        {"apiVersion":"kafka.strimzi.io/v1beta2","kind":"KafkaTopic"}
    creationTimestamp: "2026-03-01T10:00:00Z"
    finalizers:
    - strimzi.io/topic-operator
    generation: 2
    labels:
      strimzi.io/cluster: main
    name: parcel-events
    namespace: kafka
    resourceVersion: "4711"
    uid: 6f1c1d3e-8a55-4a0e-9d43-0c6a1f6b2e10
  spec:
    config:
      retention.ms: 7200000
      segment.bytes: "1073741824"
    partitions: 3
    replicas: 1
    topicName: Parcel_Events
  status:
    conditions:
    - lastTransitionTime: "2026-03-01T10:00:02.104Z"
      status: "True"
      type: Ready
    observedGeneration: 2
    topicName: Parcel_Events
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaTopic
  metadata:
    name: consumer-offsets---84e7a678
  spec:
    partitions: 50
    topicName: __consumer_offsets
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaTopic
  metadata:
    annotations:
      strimzi.io/managed: "false"
    name: legacy
  spec: {}
- apiVersion: kafka.strimzi.io/v1
  kind: KafkaUser
  metadata:
    name: shipping
    namespace: kafka
  spec:
    authentication:
      type: scram-sha-512
    authorization:
      acls:
      - host: '*'
        operations:
        - Describe
        - Read
        resource:
          name: Parcel_
          patternType: prefix
          type: topic
      type: simple
    quotas:
      consumerByteRate: 2097152
      controllerMutationRate: 0.5
    template:
      secret:
        metadata:
          labels:
            team: shipping
  status:
    secret: shipping
    username: shipping
- apiVersion: kafka.strimzi.io/v1beta2
  kind: KafkaUser
  metadata:
    name: scanner
  spec:
    authentication:
      type: tls
    authorization:
      acls:
      - operation: IdempotentWrite
        resource:
          type: cluster
      - operation: Write
        resource:
          name: scan
          type: transactionalId
        type: deny
      type: simple
    quotas:
      requestPercentage: 55
kind: List
metadata:
  resourceVersion: ""
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: tracking
spec:
  authentication:
    type: scram-sha-512
    password:
      valueFrom:
        secretKeyRef:
          name: tracking-credentials
          key: scram
---
apiVersion: v1
kind: Secret
metadata:
  name: tracking-credentials
type: Opaque
data:
  scram: dHJhY2tpbmctczNjcmV0
