apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {app.kubernetes.io/name: odradek, app.kubernetes.io/instance: {{ quote .Release.Name }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # nodes must resolve each other before they can become ready
  selector: {app.kubernetes.io/name: odradek, app.kubernetes.io/instance: {{ quote .Release.Name }}}
  ports:
    - {name: clients, port: 9092}
    - {name: controllers, port: 9093}
    - {name: nodes, port: 9094}
    - {name: admin, port: 9644}
