# A single-node cluster for development. See docs/get-started/docker.md.
services:
  odradek:
    image: odradek:0.6.0
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:9644:9644"]
    volumes: ["data:/var/lib/odradek"]
    environment:
      KAFKA_LISTENERS: HOST://:9092,INTERNAL://:19092
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9092,INTERNAL://odradek:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_CONSOLE_MODE: write
    healthcheck:
      test: [CMD, odradek, cluster, health]
      interval: 5s

volumes:
  data:
