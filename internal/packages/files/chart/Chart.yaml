apiVersion: v2
name: odradek
description: A Kafka-compatible cluster in which each node is both a broker and a controller.
type: application
version: SEMANTIC
appVersion: "VERSION"
