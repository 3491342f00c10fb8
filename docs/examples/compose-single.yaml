# A single-node cluster for development. See docs/get-started/docker.md.
services:
  odradek:
    image: odradek:0.8.0
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8081:8081", "127.0.0.1:9644:9644"]
    volumes: ["data:/var/lib/odradek"]
    environment:
      KAFKA_LISTENERS: HOST://:9092,INTERNAL://:19092
      KAFKA_ADVERTISED_LISTENERS: HOST://127.0.0.1:9092,INTERNAL://odradek:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_SCHEMA_REGISTRY_LISTENER: 0.0.0.0:8081
      KAFKA_CONSOLE_MODE: write
    healthcheck:
      # The registry responds only after the broker has started and has applied any ODRADEK_APPLY_FILE.
      test: [CMD, odradek, schema, list]
      interval: 5s
      start_period: 30s

volumes:
  data:
