kind: List
items:
  - kind: Topic
    name: invoices
    partitions: 2
    replicationFactor: 1
    config: &retention
      retention.ms: 7d
      min.cleanable.dirty.ratio: 0.50
  - kind: Topic
    name: invoices.archive
    config:
      <<: *retention
      cleanup.policy: [delete, compact]
---
kind: User
name: billing
---
kind: ACL
principal: billing
rules:
  - {resource: topic, name: invoices, patternType: prefixed, operations: [read, write]}
  - {resource: topic, name: invoices.archive, operations: write, permission: deny}
---
kind: Quota
user: billing
limits: {producer_byte_rate: 1MB}
