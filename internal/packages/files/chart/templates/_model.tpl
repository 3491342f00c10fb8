{{/*
odradek.load validates the values and stores everything that the templates derive from them in .odradek:

  values      .Values, with defaults for the values that --reuse-values omits
  user        the properties under config, as a flat map of strings
  ignored     the properties under config that have no effect
  withheld    the nested properties that an upgrade does not apply
  warnings    what the notes report about the values
  listeners   a list of {name, port, portName, protocol, exposed}
  admin       {host, port, scheme, exposed}
  isolated    whether a NetworkPolicy limits the cluster to its namespace
  published   the listeners, the admin listener and the HTTP APIs, each with {port, portName, exposed}
  operator    the values under operator, with their defaults
  keep        the annotations that keep a resource when the operator takes it over; empty unless operator.adopt is set
  properties  the properties of a node, as values of Kubernetes environment variables
*/}}
{{- define "odradek.load" }}
{{- if not (hasKey . "odradek") }}
  {{- $v := .Values }}
  {{- if not (hasKey $v "schemaVersion") }}
    {{- $defaults := omit (.Files.Get "files/defaults.yaml" | fromYaml) "resources" "metrics" }}
    {{- $_ := set $defaults "metrics" (omit (.Files.Get "files/defaults.yaml" | fromYaml).metrics "annotations") }}
    {{- $v = mergeOverwrite $defaults (deepCopy $v) }}
  {{- end }}
  {{- $m := dict "values" $v "name" .Release.Name "replicas" (int $v.replicas) "user" dict "ignored" list }}
  {{- $_ := set $m "domain" (printf "%s.%s.svc" .Release.Name .Release.Namespace) }}
  {{- $_ = set $m "selector" (dict "app.kubernetes.io/name" "odradek" "app.kubernetes.io/instance" .Release.Name) }}
  {{- $_ = set $m "table" (.Files.Get "files/properties.json" | fromJson) }}
  {{- $_ = set $m "defaults" dict }}
  {{- $_ = set $m "merged" dict }}
  {{- $_ = set $m "warnings" list }}
  {{- $_ = set $m "withheld" list }}
  {{- $_ = set $m "upgrades" .Release.IsUpgrade }}
  {{- $_ = set $m "installed" dict }}
  {{- if $m.upgrades }}
    {{- $_ = set $m "installed" (lookup "v1" "ConfigMap" .Release.Namespace (print $m.name "-chart")) }}
  {{- end }}
  {{- include "odradek.findUnknown" (list $m "" $v (.Files.Get "files/defaults.yaml" | fromYaml)) }}
  {{- include "odradek.checkValues" $m }}
  {{- include "odradek.config" $m }}
  {{- include "odradek.listeners" $m }}
  {{- include "odradek.quorum" $m }}
  {{- include "odradek.passwords" (list $m .Release.Namespace) }}
  {{- include "odradek.security" $m }}
  {{- include "odradek.admin" $m }}
  {{- include "odradek.httpAPIs" $m }}
  {{- include "odradek.storage" $m }}
  {{- include "odradek.placement" $m }}
  {{- include "odradek.exposure" (list $m .Release.Namespace) }}
  {{- include "odradek.properties" $m }}
  {{- include "odradek.operator" (list $m (.Files.Get "files/defaults.yaml" | fromYaml).operator .Release.Namespace) }}
  {{- $_ = set . "odradek" $m }}
{{- end }}
{{- end }}

{{/* odradek.warn reports a problem with which the nodes still run. It takes (list MODEL TEXT). */}}
{{- define "odradek.warn" }}
{{- $m := index . 0 }}
{{- $_ := set $m "warnings" (append $m.warnings (regexReplaceAll "[^ -~]" (index . 1) "?")) }}
{{- end }}

{{/* odradek.checkValues rejects the combinations that values.schema.json cannot explain well. */}}
{{- define "odradek.checkValues" }}
{{- $v := .values }}
{{- $_ := required "clusterId is required; see values.yaml for how to generate a cluster ID" $v.clusterId }}
{{- if lt .replicas 1 }}{{ fail "replicas must be at least 1" }}{{ end }}
{{- if and $v.users.secret (not $v.tls.secret) }}
  {{- fail "users.secret needs tls.secret: without TLS, the nodes would send their password unencrypted" }}
{{- end }}
{{- if and $v.metrics.annotations (ne (toString $v.metrics.annotations) "true") }}
  {{- include "odradek.warn" (list . "metrics.annotations is not a Boolean, and counts as true") }}
{{- end }}
{{- range $key, $_ := $v.podLabels }}
  {{- if hasKey $.selector $key }}{{ fail (printf "podLabels: the chart sets the label %s; remove it" $key) }}{{ end }}
{{- end }}
{{- range $v.extraArgs }}
  {{- if regexMatch "^--(set|config|data|cluster-id)(=|$)" . }}
    {{- fail (printf "extraArgs: the chart cannot follow %s; use config or clusterId" (first (splitList "=" .))) }}
  {{- end }}
{{- end }}
{{- end }}

{{/* odradek.quorum sets the defaults of the controller quorum and of replication. */}}
{{- define "odradek.quorum" }}
{{- $allowed := ternary (list "hostname" "0") (list "hostname") (eq .replicas 1) }}
{{- range $key := list "node.id" "broker.id" }}
  {{- if and (hasKey $.user $key) (not (has (get $.user $key) (append $allowed "-1"))) }}
    {{- fail (printf "config: each node takes its ID from the name of its pod; remove %s" $key) }}
  {{- end }}
{{- end }}
{{- $roles := get .user "process.roles" | default "broker,controller" }}
{{- $ownQuorum := or (get .user "controller.quorum.bootstrap.servers") (get .user "controller.quorum.voters") }}
{{- if not (or (contains "controller" $roles) $ownQuorum) }}
  {{- fail "config: process.roles lacks controller, so you must also set controller.quorum.bootstrap.servers" }}
{{- end }}
{{- if not (or (contains "broker" $roles) (hasKey .user "listeners")) }}
  {{- fail "config: process.roles lacks broker, so you must also set listeners=CONTROLLER://:9093" }}
{{- end }}
{{- $autoJoin := get .user "controller.quorum.auto.join.enable" | default "true" | lower }}
{{- if and (eq $autoJoin "false") (not $ownQuorum) (gt .replicas 1) }}
  {{- $_ := set . "manualVoters" true }}
{{- end }}
{{- $copies := min .replicas 3 }}
{{- $inSync := ternary 2 1 (ge .replicas 3) }}
{{- $servers := list }}
{{- range until (int $copies) }}
  {{- $servers = append $servers (printf "%s-%d.%s:%d" $.name . $.domain $.controllerPort) }}
{{- end }}
{{- $_ := merge .defaults (dict "node.id" "hostname" "controller.quorum.bootstrap.servers" (join "," $servers)
  "controller.quorum.auto.join.enable" "true" "default.replication.factor" $copies
  "offsets.topic.replication.factor" $copies "transaction.state.log.replication.factor" $copies
  "min.insync.replicas" $inSync "transaction.state.log.min.isr" $inSync) }}
{{- $voters := get .user "controller.quorum.voters" | nospace }}
{{- if or $voters (not (contains "controller" $roles)) }}
  {{- $_ := unset .defaults "controller.quorum.auto.join.enable" }}
  {{- $_ = unset .defaults "controller.quorum.bootstrap.servers" }}
{{- end }}
{{- range until .replicas }}
  {{- if and $voters (contains "controller" $roles) (not (contains (printf ",%d@" .) (print "," $voters))) }}
    {{- fail (printf "config: controller.quorum.voters does not list node %d; add it, or remove the property" .) }}
  {{- end }}
{{- end }}
{{- $_ = set . "staticQuorum" (not (empty $voters)) }}
{{- end }}

{{/* odradek.placement decides what the init container reads from the Kubernetes API. */}}
{{- define "odradek.placement" }}
{{- $v := .values }}
{{- $e := $v.external }}
{{- if and $v.rackAwareness.enabled (hasKey .user "broker.rack") }}
  {{- fail "rackAwareness.enabled sets broker.rack; remove broker.rack from config" }}
{{- end }}
{{- if $e.enabled }}
  {{- if and $e.domain $e.addresses }}{{ fail "set either external.domain or external.addresses, not both" }}{{ end }}
  {{- if and $e.addresses (lt (len $e.addresses) .replicas) }}
    {{- fail (printf "external.addresses has %d entries for %d replicas; add one for each pod" (len $e.addresses)
      .replicas) }}
  {{- end }}
  {{- if and (eq $e.type "NodePort") (or $e.loadBalancerClass $e.loadBalancerSourceRanges) }}
    {{- fail "external.loadBalancerClass and external.loadBalancerSourceRanges need external.type=LoadBalancer" }}
  {{- end }}
  {{- $offset := sub (int $e.bootstrapNodePort) (int $e.firstNodePort) }}
  {{- if and $e.firstNodePort (ge $offset 0) (lt $offset .replicas) }}
    {{- fail (printf "external.bootstrapNodePort is also the port of pod %d; choose one below external.firstNodePort"
      $offset) }}
  {{- end }}
{{- end }}
{{- $_ := set . "nodeAddress" (and $e.enabled (eq $e.type "NodePort") (not $e.domain) (not $e.addresses)) }}
{{- $_ = set . "readsNode" (or .nodeAddress $v.rackAwareness.enabled) }}
{{- $_ = set . "init" (or $e.enabled $v.rackAwareness.enabled) }}
{{- $_ = set . "createsAccount" (and (not $v.serviceAccount.name) (or .init $v.serviceAccount.annotations)) }}
{{- $_ = set . "account" (ternary .name $v.serviceAccount.name (not (empty .createsAccount))) }}
{{- end }}

{{/*
odradek.olderImage is not empty if image.tag is an earlier release than the chart. Such an image may lack the commands
of the preflight Job. Tags of the form 0.TIME.COMMIT precede the numbered releases, so they count as 0.0.TIME.
*/}}
{{- define "odradek.olderImage" }}
{{- $versions := list }}
{{- range list .odradek.values.image.tag .Chart.AppVersion }}
  {{- $numbers := regexFind "^v?[0-9]+(\\.[0-9]+){1,2}" (toString .) | trimPrefix "v" }}
  {{- $numbers = regexReplaceAll "^0\\.([0-9]{14}).*" $numbers "0.0.${1}" }}
  {{- $sortable := "" }}
  {{- range compact (splitList "." $numbers) }}{{ $sortable = printf "%s%020s" $sortable . }}{{ end }}
  {{- $versions = append $versions $sortable }}
{{- end }}
{{- $tag := first $versions }}
{{- if and $tag (lt $tag (trunc (len $tag) (last $versions))) }}older{{ end }}
{{- end }}
