{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- if $m.values.scaleDownPolicy.enabled }}
{{- $name := printf "%s.%s.scale-down.odradek" $m.name .Release.Namespace }}
# Only Helm, which runs the preflight Job first, lowers replicas and the annotation odradek/replicas together.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ quote $name }}
  labels: {{ toJson $m.selector }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ quote $m.name }}]
  variables:
    - {name: before, expression: "oldObject.?spec.?replicas.orValue(0)"}
    - {name: after, expression: "object.?spec.?replicas.orValue(0)"}
  validations:
    - expression: >-
        variables.after >= variables.before ||
        object.metadata.?annotations[?'odradek/replicas'].orValue('') == string(variables.after) &&
        oldObject.metadata.?annotations[?'odradek/replicas'].orValue('') != string(variables.after)
      message: scale down with helm upgrade, which first checks that the cluster no longer needs the nodes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ quote $name }}
  labels: {{ toJson $m.selector }}
spec:
  policyName: {{ quote $name }}
  validationActions: [Deny]
{{- end }}
