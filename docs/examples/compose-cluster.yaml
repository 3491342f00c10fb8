# A three-node cluster for development. See docs/get-started/docker.md.
x-environment: &environment
  CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@broker-1:9093,2@broker-2:9093,3@broker-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: HOST://:9092,INTERNAL://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_DEFAULT_REPLICATION_FACTOR: "3"
  KAFKA_MIN_INSYNC_REPLICAS: "2"

x-node: &node
  image: odradek:0.8.0
  healthcheck:
    test: [CMD, odradek, cluster, health, --bootstrap, "127.0.0.1:19092"]
    interval: 5s
    start_period: 30s

services:
  broker-1:
    <<: *node
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8081:8081"]
    volumes: ["data-1:/var/lib/odradek"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "1"
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9092,INTERNAL://broker-1:19092
      KAFKA_SCHEMA_REGISTRY_LISTENER: 0.0.0.0:8081

  broker-2:
    <<: *node
    ports: ["127.0.0.1:9094:9092", "127.0.0.1:8082:8082"]
    volumes: ["data-2:/var/lib/odradek"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "2"
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9094,INTERNAL://broker-2:19092
      KAFKA_SCHEMA_REGISTRY_LISTENER: 0.0.0.0:8082

  broker-3:
    <<: *node
    ports: ["127.0.0.1:9096:9092", "127.0.0.1:8083:8083"]
    volumes: ["data-3:/var/lib/odradek"]
    environment:
      <<: *environment
      KAFKA_NODE_ID: "3"
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9096,INTERNAL://broker-3:19092
      KAFKA_SCHEMA_REGISTRY_LISTENER: 0.0.0.0:8083

volumes:
  data-1:
  data-2:
  data-3:
