apiVersion: v2
name: odradek
description: A Kafka-compatible log. Each node is a broker and a controller.
type: application
version: SEMANTIC
appVersion: "VERSION"
