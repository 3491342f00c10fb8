{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- if $m.isolated }}
{{- $namespaces := prepend (dig "namespaces" list ($m.values.networkPolicy | default dict)) .Release.Namespace }}
{{- $open := list }}
{{- if $m.values.external.enabled }}{{ $open = append $open (dict "port" $m.byName.EXTERNAL.port) }}{{ end }}
{{- if not (has (get $m.user "console.mode" | trim) (list "read" "write")) }}
  {{- $open = append $open (dict "port" $m.admin.port) }}{{/* for Prometheus */}}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ quote $m.name }}
  labels: {{ toJson $m.selector }}
spec:
  podSelector:
    matchLabels: {{ toJson $m.selector }}
  policyTypes: [Ingress]
  ingress:
    - from:
        {{- range $namespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
        {{- end }}
    {{- with $open }}
    - ports: {{ toJson . }}
    {{- end }}
{{- end }}
