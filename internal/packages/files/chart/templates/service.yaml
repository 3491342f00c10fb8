{{- include "odradek.load" . }}
{{- $m := .odradek }}
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $m.name }}
  labels: {{ toJson $m.selector }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must resolve each other before they can become ready
  selector: {{ toJson $m.selector }}
  ports:
    {{- range $m.published }}
    {{- if .exposed }}
    - {name: {{ .portName }}, port: {{ .port }}}
    {{- end }}
    {{- end }}
