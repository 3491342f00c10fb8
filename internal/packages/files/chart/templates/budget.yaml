{{- include "odradek.load" . }}
{{- if not .odradek.operator.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .odradek.name }}
  {{- with .odradek.keep }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson .odradek.selector }}
{{- end }}
