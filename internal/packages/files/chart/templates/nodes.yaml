{{- $labels := printf "{app.kubernetes.io/name: odradek, app.kubernetes.io/instance: %q}" .Release.Name }}
{{- $domain := printf "%s.%s.svc" .Release.Name .Release.Namespace }}
{{- $replicas := int .Values.replicas }}
{{- if lt $replicas 1 }}{{ fail "replicas must be at least 1" }}{{ end }}
{{- if and .Values.users.secret (not .Values.tls.secret) }}{{ fail "users.secret needs tls.secret: without TLS, the nodes would send their password unencrypted" }}{{ end }}
{{- $protocol := ternary "SASL_SSL" (ternary "SSL" "PLAINTEXT" (not (empty .Values.tls.secret))) (not (empty .Values.users.secret)) }}
{{- $copies := min $replicas 3 }}
{{- $inSync := ternary 2 1 (ge $replicas 3) }}
{{- $servers := list }}
{{- range until (int $copies) }}{{ $servers = append $servers (printf "%s-%d.%s:9093" $.Release.Name . $domain) }}{{ end }}
{{- $config := dict "node.id" "hostname" "controller.listener.names" "CONTROLLER" "inter.broker.listener.name" "NODES"
  "controller.quorum.bootstrap.servers" (join "," $servers) "controller.quorum.auto.join.enable" "true"
  "listeners" "CLIENTS://:9092,CONTROLLER://:9093,NODES://:9094"
  "advertised.listeners" (printf "CLIENTS://$(POD).%s:9092,CONTROLLER://$(POD).%s:9093,NODES://$(POD).%s:9094" $domain $domain $domain)
  "listener.security.protocol.map" (printf "CLIENTS:%s,CONTROLLER:%s,NODES:%s" $protocol $protocol $protocol)
  "default.replication.factor" $copies "offsets.topic.replication.factor" $copies "transaction.state.log.replication.factor" $copies
  "min.insync.replicas" $inSync "transaction.state.log.min.isr" $inSync }}
{{- if .Values.tls.secret }}
{{- $config = merge $config (dict "ssl.keystore.type" "PEM" "ssl.keystore.location" (print "/etc/odradek/tls/" .Values.tls.keystore)
  "ssl.truststore.type" "PEM" "ssl.truststore.location" (print "/etc/odradek/tls/" .Values.tls.truststore)) }}
{{- end }}
{{- if .Values.users.secret }}
{{- $login := "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\" password=\"$(NODE_PASSWORD)\" user_node=\"$(NODE_PASSWORD)\";" }}
{{- $config = merge $config (dict "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  "super.users" (print "User:node;User:" .Values.users.administrator)
  "sasl.enabled.mechanisms" "PLAIN" "listener.name.clients.sasl.enabled.mechanisms" "SCRAM-SHA-256,SCRAM-SHA-512"
  "sasl.mechanism.controller.protocol" "PLAIN" "listener.name.controller.plain.sasl.jaas.config" $login
  "sasl.mechanism.inter.broker.protocol" "PLAIN" "listener.name.nodes.plain.sasl.jaas.config" $login) }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- /* Helm reads each number as a float, and would print a large one with an exponent. */}}
{{- if kindIs "float64" $value }}{{ if eq (floor $value) $value }}{{ $value = int64 $value }}{{ end }}{{ end }}
{{- $_ := set $config $key (toString $value | replace "$" "$$") }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{ $labels }}
spec:
  serviceName: {{ .Release.Name }}
  replicas: {{ $replicas }}
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate} # restart one node at a time, after the previous one is ready
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      {{- if .Values.metrics.annotations }}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9644", prometheus.io/path: {{ ternary "/metrics/detail" "/metrics" (empty .Values.users.secret) }}}
      {{- end }}
    spec:
      terminationGracePeriodSeconds: 60
      enableServiceLinks: false # the node could mistake service link variables for KAFKA_* properties
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ $labels }}
      containers:
        - name: odradek
          image: {{ printf "%s:%s" .Values.image.repository (toString (default .Chart.AppVersion .Values.image.tag)) | quote }}
          args: [serve, --first-voter=0]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: CLUSTER_ID, value: {{ required "clusterId is required; see values.yaml for how to generate a cluster ID" .Values.clusterId | quote }}}
            {{- if .Values.users.secret }}
            - {name: NODE_PASSWORD, valueFrom: {secretKeyRef: {name: {{ quote .Values.users.secret }}, key: node-password}}}
            - {name: ODRADEK_ADD_SCRAM_FILE, value: "/etc/odradek/users/first-users"}
            {{- end }}
            {{- range $key, $value := $config }}
            - {name: KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}, value: {{ quote $value }}}
            {{- end }}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: controllers, containerPort: 9093}
            - {name: nodes, containerPort: 9094}
            - {name: admin, containerPort: 9644}
          readinessProbe: # a node is ready when its replicas are in sync
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            initialDelaySeconds: 10
          resources: {{ toJson .Values.resources }}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/odradek}
            {{- if .Values.tls.secret }}
            - {name: tls, mountPath: /etc/odradek/tls, readOnly: true}
            {{- end }}
            {{- if .Values.users.secret }}
            - {name: users, mountPath: /etc/odradek/users, readOnly: true}
            {{- end }}
      {{- if .Values.tls.secret }}
      volumes:
        - {name: tls, secret: {secretName: {{ quote .Values.tls.secret }}, defaultMode: 288}} # 0440
        {{- if .Values.users.secret }}
        - {name: users, secret: {secretName: {{ quote .Values.users.secret }}, defaultMode: 288}}
        {{- end }}
      {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
