{{- include "odradek.load" . }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ quote .odradek.name }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ toJson .odradek.selector }}
