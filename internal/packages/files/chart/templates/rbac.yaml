{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- $v := $m.values }}
{{- if $m.createsAccount }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $m.account }}
  labels: {{ toJson $m.selector }}
  {{- with $v.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- $roles := list }}
{{- if $v.external.enabled }}
  {{- $roles = append $roles (dict "kind" "Role" "name" $m.name "resource" "services") }}
{{- end }}
{{- if $m.readsNode }}
  {{- $name := printf "odradek:%s:%s" .Release.Namespace $m.name }}
  {{- $roles = append $roles (dict "kind" "ClusterRole" "name" $name "resource" "nodes") }}
{{- end }}
{{- range ternary $roles list $v.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}
metadata:
  name: {{ quote .name }}
  labels: {{ toJson $m.selector }}
rules:
  - {apiGroups: [""], resources: [{{ .resource }}], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ .kind }}Binding
metadata:
  name: {{ quote .name }}
  labels: {{ toJson $m.selector }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ .kind }}, name: {{ quote .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $m.account }}, namespace: {{ quote $.Release.Namespace }}}
{{- end }}
