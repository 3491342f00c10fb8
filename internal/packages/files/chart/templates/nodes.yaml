{{- include "odradek.load" . }}
{{- $m := .odradek }}
{{- if $m.operator.enabled }}
apiVersion: operator.odradek/v1
kind: OdradekCluster
metadata:
  name: {{ quote $m.name }}
  labels: {{ toJson $m.selector }}
spec:
  replicas: {{ $m.replicas }}
  paused: {{ $m.operator.paused }}
  {{- with $m.operator.throttle }}
  throttle: {{ ternary . (int64 .) (kindIs "string" .) | quote }}
  {{- end }}
  {{- if $m.values.external.enabled }}
  podService: {{ include "odradek.podService" $m }}
  {{- end }}
  statefulSet:
  {{- include "odradek.statefulSetSpec" . | trimPrefix "\n" | nindent 2 }}
{{- else }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ quote $m.name }}
  labels: {{ toJson $m.selector }}
  {{- with $m.keep }}
  annotations: {{ merge (dict "odradek/replicas" (toString $m.replicas)) . | toJson }}
  {{- else }}
  annotations: {odradek/replicas: {{ quote $m.replicas }}} # see scale-down-policy.yaml
  {{- end }}
spec:
  {{- include "odradek.statefulSetSpec" . }}
{{- end }}

{{- define "odradek.statefulSetSpec" }}
{{- $m := .odradek }}
{{- $v := $m.values }}
{{- $annotations := dict }}
{{- if and $v.metrics.annotations $m.admin.exposed }}
  {{- $annotations = dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $m.admin.port)
    "prometheus.io/scheme" $m.admin.scheme
    "prometheus.io/path" (ternary "/metrics/detail" "/metrics" (empty $m.admin.restricted)) }}
{{- end }}
{{- $affinity := deepCopy ($v.affinity | default dict) }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
  {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $m.selector) }}
  {{- $_ := set $affinity "podAntiAffinity"
    (dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 1 "podAffinityTerm" $term))) }}
{{- end }}
{{- $args := list "serve" }}
{{- $quorumFlag := " --(standalone|initial-controllers|first-voter|replace|no-initial-controllers)\\b" }}
{{- if not (or $m.staticQuorum (regexMatch $quorumFlag (print " " (join " " $v.extraArgs)))) }}
  {{- $args = append $args "--first-voter=0" }}
{{- end }}
{{- if $m.init }}{{ $args = append $args "--config=/run/odradek/placement.properties" }}{{ end }}
{{- /* A variable would override the file that the init container writes. */}}
{{- $properties := ternary (omit $m.properties "advertised.listeners") $m.properties $v.external.enabled }}
  serviceName: {{ quote $m.name }}
  {{- if $m.operator.enabled }}
  podManagementPolicy: Parallel
  {{- else }}
  replicas: {{ $m.replicas }}
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate} # restart one node at a time, after the previous one is ready
  {{- end }}
  selector:
    matchLabels: {{ toJson $m.selector }}
  template:
    metadata:
      labels: {{ mergeOverwrite dict ($v.podLabels | default dict) $m.selector | toJson }}
      {{- with mergeOverwrite $annotations ($v.podAnnotations | default dict) }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "odradek.podSettings" $m | nindent 6 }}
      {{- with $m.account }}
      serviceAccountName: {{ quote . }}
      # The API server copies the name to this alias. Unless Helm owns both fields, it cannot remove the name again.
      serviceAccount: {{ quote . }}
      {{- end }}
      terminationGracePeriodSeconds: {{ int $v.terminationGracePeriodSeconds }}
      affinity: {{ include "odradek.withoutNulls" $affinity | default "{}" }}
      {{- with $v.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        {{- $selector := .labelSelector | default (dict "matchLabels" $m.selector) }}
        - {{ set (deepCopy .) "labelSelector" $selector | toJson }}
        {{- end }}
      {{- end }}
      {{- if $m.init }}
      initContainers:
        - name: placement
          {{- include "odradek.containerSettings" . | nindent 10 }}
          args:
            - kubernetes
            - init
            - /run/odradek/placement.properties
            - --namespace={{ .Release.Namespace }}
            - --pod=$(POD)
            - --node=$(NODE_NAME)
            {{- if $v.rackAwareness.enabled }}
            - {{ print "--rack-label=" $v.rackAwareness.nodeLabel | quote }}
            {{- end }}
            {{- if $v.external.enabled }}
            - --service=$(POD)-external
            - {{ print "--advertised=" (get $m.properties "advertised.listeners") | quote }}
            {{- with $v.external.domain }}
            - {{ print "--domain=" . | quote }}
            {{- end }}
            {{- range $v.external.addresses }}
            - {{ print "--address=" . | quote }}
            {{- end }}
            {{- range ternary $v.external.nodeAddressTypes list $m.nodeAddress }}
            - --node-address-type={{ . }}
            {{- end }}
            {{- end }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- if $v.external.enabled }}
            {{- /* The pods must restart when the address of their Service changes. */}}
            - {name: SERVICE_CHECKSUM, value: {{ pick $v.external "type" "port" "firstNodePort" "loadBalancerClass"
                "annotations" | toJson | sha256sum | quote }}}
            {{- end }}
            {{- range $v.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          resources: {{ toJson $v.resources }}
          volumeMounts:
            - {name: placement, mountPath: /run/odradek}
      {{- end }}
      containers:
        - name: odradek
          {{- include "odradek.containerSettings" . | nindent 10 }}
          args: {{ concat $args ($v.extraArgs | default list) | toJson }}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- include "odradek.env" (list $m $properties) | nindent 12 }}
          ports:
            {{- range $m.published }}
            {{- if .exposed }}
            - {name: {{ .portName }}, containerPort: {{ .port }}}
            {{- end }}
            {{- end }}
          # A node is ready when its replicas are in sync and it is a voter.
          readinessProbe: {{ include "odradek.probe" (list $m "/readyz" $v.readinessProbe) }}
          livenessProbe: {{ include "odradek.probe" (list $m "/livez" $v.livenessProbe) }}
          resources: {{ toJson $v.resources }}
          volumeMounts:
            {{- range $m.mounts }}
            - {{ toJson . }}
            {{- end }}
            {{- if $m.init }}
            - {name: placement, mountPath: /run/odradek, readOnly: true}
            {{- end }}
      volumes:
        {{- range $m.volumes }}
        - {{ toJson . }}
        {{- end }}
        {{- if $m.init }}
        - {name: placement, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        {{- end }}
  volumeClaimTemplates:
    {{- range $m.claims }}
    - metadata:
        name: {{ quote .name }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .size }}}
    {{- end }}
{{- end }}
