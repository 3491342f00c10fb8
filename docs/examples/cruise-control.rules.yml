# Prometheus recording rules that give a node's metrics the names which Cruise Control's
# PrometheusMetricSampler asks for: those of the JMX exporter without rules of its own.
#
#   rule_files: [cruise-control.rules.yml]      # and scrape /metrics/detail of each node
#
# The sampler finds a broker by the host in the label instance: scrape it by the name that it
# advertises, at least every 30 s. It takes the processors' load from node_exporter.
#
# The sampler drops a broker that lacks a series, so what a node does not measure is 0 here: sizes
# of queues, times of flushes, a request's time in the queue and at work. All fetches count as those
# of consumers.
groups:
  - name: cruise-control
    rules:
      # Traffic of each topic, and without the label topic of the whole broker.
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_bytesin_total{topic!="(others)"}[1m])
        labels: {name: BytesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_bytesout_total{topic!="(others)"}[1m])
        labels: {name: BytesOutPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_messagesin_total{topic!="(others)"}[1m])
        labels: {name: MessagesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_totalproducerequests_total{topic!="(others)"}[1m])
        labels: {name: TotalProduceRequestsPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_totalfetchrequests_total{topic!="(others)"}[1m])
        labels: {name: TotalFetchRequestsPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_replicationbytesin_total{topic!="(others)"}[1m])
        labels: {name: ReplicationBytesInPerSec}
      - record: kafka_server_BrokerTopicMetrics_OneMinuteRate
        expr: rate(kafka_server_brokertopicmetrics_replicationbytesout_total{topic!="(others)"}[1m])
        labels: {name: ReplicationBytesOutPerSec}
      - record: kafka_log_Log_Value
        expr: kafka_log_log_size{partition=~"[0-9]+"}
        labels: {name: Size}
      - record: kafka_server_KafkaRequestHandlerPool_OneMinuteRate
        expr: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent
        labels: {name: RequestHandlerAvgIdlePercent}
      - record: kafka_log_LogFlushStats_OneMinuteRate
        expr: rate(odradek_disk_sync_rounds_total[1m])
        labels: {name: LogFlushRateAndTimeMs}
      # Zeros: for each broker, for each kind of request, and for each of its times.
      - record: broker:zero
        expr: 0 * kafka_server_kafkaserver_brokerstate
      - record: request:zero
        expr: broker:zero
        labels: {request: Produce}
      - record: request:zero
        expr: broker:zero
        labels: {request: FetchConsumer}
      - record: request:zero
        expr: broker:zero
        labels: {request: FetchFollower}
      - record: time:zero
        expr: request:zero
        labels: {name: RequestQueueTimeMs}
      - record: time:zero
        expr: request:zero
        labels: {name: LocalTimeMs}
      - record: time:zero
        expr: request:zero
        labels: {name: TotalTimeMs}
      - record: kafka_network_RequestChannel_Value
        expr: broker:zero
        labels: {name: RequestQueueSize}
      - record: kafka_network_RequestChannel_Value
        expr: broker:zero
        labels: {name: ResponseQueueSize}
      - record: kafka_log_LogFlushStats_Max
        expr: broker:zero
        labels: {name: LogFlushRateAndTimeMs}
      - record: kafka_log_LogFlushStats_Mean
        expr: broker:zero
        labels: {name: LogFlushRateAndTimeMs}
      - record: kafka_log_LogFlushStats_50thPercentile
        expr: broker:zero
        labels: {name: LogFlushRateAndTimeMs}
      - record: kafka_log_LogFlushStats_999thPercentile
        expr: broker:zero
        labels: {name: LogFlushRateAndTimeMs}
      # Requests.
      - record: kafka_network_RequestMetrics_OneMinuteRate
        expr: |
          label_replace(rate(kafka_network_requestmetrics_totaltimems_count{request=~"Produce|Fetch"}[1m]),
            "request", "FetchConsumer", "request", "Fetch")
          or request:zero
        labels: {name: RequestsPerSec}
      - record: kafka_network_RequestMetrics_Mean
        expr: |
          label_replace(label_replace(
            1000 * rate(odradek_kafka_request_latency_seconds_sum{request=~"Produce|Fetch"}[1m])
              / (rate(odradek_kafka_request_latency_seconds_count[1m]) > 0),
            "request", "FetchConsumer", "request", "Fetch"), "name", "TotalTimeMs", "", "")
          or time:zero
      - record: kafka_network_RequestMetrics_50thPercentile
        expr: |
          label_replace(label_replace(
            max without (quantile) (
              kafka_network_requestmetrics_totaltimems{request=~"Produce|Fetch",quantile="0.5"} >= 0),
            "request", "FetchConsumer", "request", "Fetch"), "name", "TotalTimeMs", "", "")
          or time:zero
      - record: kafka_network_RequestMetrics_999thPercentile
        expr: |
          label_replace(label_replace(
            max without (quantile) (
              kafka_network_requestmetrics_totaltimems{request=~"Produce|Fetch",quantile="0.999"} >= 0),
            "request", "FetchConsumer", "request", "Fetch"), "name", "TotalTimeMs", "", "")
          or time:zero
      # The highest percentile stands for the maximum.
      - record: kafka_network_RequestMetrics_Max
        expr: kafka_network_RequestMetrics_999thPercentile
