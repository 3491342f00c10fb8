{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- $monitor := $m.values.metrics.serviceMonitor }}
{{- if $monitor.enabled }}
{{- $own := $monitor.endpoint | default dict }}
{{- $credentials := or $own.basicAuth $own.authorization $own.bearerTokenSecret $own.oauth2 }}
{{- $details := or (not $m.admin.restricted) $credentials }}
{{- $scheme := ternary $m.admin.scheme "https" (empty (and $credentials $m.admin.credentialsNeedTLS)) }}
{{- $endpoint := dict "port" "admin" "scheme" $scheme "interval" $monitor.interval
  "path" (ternary "/metrics" "/metrics/detail" (empty $details)) }}
{{- if and (eq $scheme "https") (not $own.tlsConfig) }}
  {{- if or (not $m.values.tls.secret) (get $m.user "admin.ssl.keystore.location") }}
    {{- fail "set metrics.serviceMonitor.endpoint.tlsConfig, so that Prometheus trusts the admin listener" }}
  {{- end }}
  {{- $_ := set $endpoint "tlsConfig" (dict "serverName" $m.domain) }}
  {{- with $m.values.tls.truststore }}
    {{- $_ := set $endpoint.tlsConfig "ca" (dict "secret" (dict "name" $m.values.tls.secret "key" .)) }}
  {{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ quote $m.name }}
  labels: {{ mergeOverwrite dict $m.selector ($monitor.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels: {{ toJson $m.selector }}
    matchExpressions: [{key: app.kubernetes.io/component, operator: DoesNotExist}] # not the external Services
  endpoints:
    - {{ mergeOverwrite $endpoint $own | toJson }}
{{- end }}
