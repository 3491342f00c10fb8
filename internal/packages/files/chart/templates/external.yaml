{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- $e := $m.values.external }}
{{- if $e.enabled }}
{{- /* -1 is the bootstrap Service. The operator creates the others itself. */}}
{{- range $ordinal := untilStep -1 (ternary 0 $m.replicas $m.operator.enabled) 1 }}
{{- $pod := $m.name }}
{{- $selector := $m.selector }}
{{- $nodePort := int $e.bootstrapNodePort }}
{{- if ge $ordinal 0 }}
  {{- $pod = printf "%s-%d" $m.name $ordinal }}
  {{- $selector = merge (dict "statefulset.kubernetes.io/pod-name" $pod) $m.selector }}
  {{- $nodePort = ternary 0 (add (int $e.firstNodePort) $ordinal) (empty $e.firstNodePort) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ print $pod "-external" | quote }}
  labels: {{ merge (dict "app.kubernetes.io/component" "external") $m.selector | toJson }}
  {{- with mergeOverwrite dict ($e.annotations | default dict) (ternary $m.keep dict (ge $ordinal 0)) }}
  annotations:
    {{- range $key, $value := . }}
    {{ quote $key }}: {{ replace "$(POD)" $pod $value | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $e.type }}
  externalTrafficPolicy: {{ $e.externalTrafficPolicy }}
  {{- range $key := list "loadBalancerClass" "loadBalancerSourceRanges" }}
  {{- with get $e $key }}
  {{ $key }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  # A broker can lead partitions before it is ready, and clients must then reach it.
  publishNotReadyAddresses: {{ ge $ordinal 0 }}
  selector: {{ toJson $selector }}
  ports:
    - name: external
      port: {{ int $e.port }}
      targetPort: external
      {{- with $nodePort }}
      nodePort: {{ . }}
      {{- end }}
{{- end }}
{{- end }}
