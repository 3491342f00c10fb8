{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- $clients := $m.clients }}
{{- range $m.warnings }}{{/* helm template omits the notes */}}
# WARNING: {{ . }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ print $m.name "-chart" | quote }}
  labels: {{ toJson $m.selector }}
data:
  # The preflight Job of the next upgrade compares its values with these two.
  replicas: {{ quote $m.replicas }}
  min-insync-replicas: {{ get $m.user "min.insync.replicas" | trim | quote }}
  # The nested properties that the next upgrade must not apply either.
  withheld: {{ join "," $m.withheld | quote }}
  {{- if ne (join "," $m.passwordKeys) "node-password" }}
  # If the next upgrade changes these keys, it compares them with those of the pods.
  password-keys: {{ join "," $m.passwordKeys | quote }}
  {{- end }}
  {{- if or $m.operator.enabled $m.keep }}
  # The next upgrade may enable the operator.
  operator: {{ ternary "enabled" "adopt" $m.operator.enabled }}
  {{- end }}
  {{- if $m.isolated }}
  # The next upgrade keeps the NetworkPolicy.
  network-policy: "true"
  {{- end }}
  # For odradek commands in a pod.
  client.properties: |
    bootstrap.servers={{ $m.domain }}:{{ $clients.port }}
    security.protocol={{ $clients.protocol }}
    {{- if contains "SSL" $clients.protocol }}
    {{- with get $m.properties "ssl.truststore.location" }}
    ssl.truststore.location={{ . }}
    {{- end }}
    {{- end }}
    {{- if and $clients.mutualTLS (get $m.properties "ssl.keystore.location") }}
    ssl.keystore.location={{ get $m.properties "ssl.keystore.location" }}
    {{- end }}
    {{- if and $m.values.users.secret (contains "SASL" $clients.protocol) }}
    sasl.mechanism=SCRAM-SHA-512
    sasl.username={{ toString $m.values.users.administrator | replace "\\" "\\\\" }}
    {{- end }}
