{{/*
odradek.listeners derives the ports, protocols and advertised addresses from the property listeners. The user's
advertised.listeners and listener.security.protocol.map override the chart's entries by listener name.
*/}}
{{- define "odradek.listeners" }}
{{- $v := .values }}
{{- $protocols := dict }}
{{- range compact (splitList "," (get .user "listener.security.protocol.map" | upper | nospace)) }}
  {{- if not (regexMatch "^[^:]+:(PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL)$" .) }}
    {{- fail (printf "config: invalid entry %s in listener.security.protocol.map; expected NAME:PROTOCOL" .) }}
  {{- end }}
  {{- $_ := set $protocols (first (splitList ":" .)) (last (splitList ":" .)) }}
{{- end }}
{{- $advertised := dict }}
{{- range compact (splitList "," (get .user "advertised.listeners" | nospace)) }}
  {{- if not (regexMatch "^[^:]+://.*:[^:]+$" .) }}
    {{- fail (printf "config: invalid entry %s in advertised.listeners; expected NAME://HOST:PORT" .) }}
  {{- end }}
  {{- $_ := set $advertised (first (splitList ":" .) | upper) . }}
{{- end }}
{{- $entries := get .user "listeners" | default "CLIENTS://:9092,CONTROLLER://:9093,NODES://:9094" | nospace }}
{{- if $v.external.enabled }}
  {{- if hasKey $advertised "EXTERNAL" }}
    {{- fail "external.enabled advertises the listener EXTERNAL; set external.addresses, not advertised.listeners" }}
  {{- end }}
  {{- if not (regexMatch "(?i)(^|,)EXTERNAL:" $entries) }}{{ $entries = print $entries ",EXTERNAL://:9095" }}{{ end }}
{{- end }}
{{- $protocol := ternary "SASL_SSL" (ternary "SSL" "PLAINTEXT" (not (empty $v.tls.secret)))
  (not (empty $v.users.secret)) }}
{{- $_ := set . "listeners" list }}
{{- $_ = set . "byName" dict }}
{{- $_ = set . "ports" dict }}
{{- $map := list }}
{{- $addresses := list }}
{{- range splitList "," $entries }}
  {{- include "odradek.addListener" (list $ . $protocols $protocol) }}
  {{- $l := last $.listeners }}
  {{- $map = append $map (printf "%s:%s" $l.name $l.protocol) }}
  {{- $host := ternary (print "$(POD)." $.domain) $l.host $l.exposed }}
  {{- if not (and $v.external.enabled (eq $l.name "EXTERNAL")) }}
    {{- $default := printf "%s://%s:%d" $l.name $host $l.port }}
    {{- $addresses = append $addresses (get $advertised $l.name | default $default) }}
  {{- end }}
{{- end }}
{{- range $name, $_ := $advertised }}
  {{- if not (hasKey $.byName $name) }}
    {{- fail (printf "config: advertised.listeners has the listener %s, but listeners does not" $name) }}
  {{- end }}
{{- end }}
{{- range $name, $other := $protocols }}
  {{- if not (hasKey $.byName $name) }}{{ $map = append $map (printf "%s:%s" $name $other) }}{{ end }}
{{- end }}
{{- include "odradek.listenerRoles" . }}
{{- if not (or (hasKey .byName .controller) (hasKey $protocols .controller)) }}
  {{- $map = append $map (printf "%s:%s" .controller $protocol) }}
{{- end }}
{{- $_ = merge .merged (dict "listeners" $entries "advertised.listeners" (join "," $addresses)
  "listener.security.protocol.map" (join "," $map)) }}
{{- end }}

{{/* odradek.addListener parses one entry of listeners. It takes (list MODEL ENTRY PROTOCOLS DEFAULT-PROTOCOL). */}}
{{- define "odradek.addListener" }}
{{- $m := index . 0 }}
{{- $entry := index . 1 }}
{{- if not (regexMatch "^[-\\w]+://.*:[0-9]+$" $entry) }}
  {{- fail (printf "config: invalid entry %q in listeners; expected NAME://:PORT" $entry) }}
{{- end }}
{{- $name := first (splitList ":" $entry) | upper }}
{{- $l := dict "name" $name }}
{{- include "odradek.bind" (list $m $l (print "listener " $name) (last (splitList "://" $entry))) }}
{{- if hasKey $m.byName $name }}{{ fail (printf "config: listeners has the name %s twice" $name) }}{{ end }}
{{- $named := ternary $name (index . 3) (has $name (list "PLAINTEXT" "SSL" "SASL_PLAINTEXT" "SASL_SSL")) }}
{{- $_ := set $l "protocol" (get (index . 2) $name | default $named) }}
{{- $_ = set $l "portName" (get (dict "CLIENTS" "clients" "CONTROLLER" "controllers" "NODES" "nodes"
  "EXTERNAL" "external") $name | default (printf "tcp-%d" $l.port)) }}
{{- $_ = set $m "listeners" (append $m.listeners $l) }}
{{- $_ = set $m.byName $name $l }}
{{- end }}

{{/* odradek.bind adds host, port and exposed to a map. It takes (list MODEL MAP DESCRIPTION HOST:PORT). */}}
{{- define "odradek.bind" }}
{{- $m := index . 0 }}
{{- $what := index . 2 }}
{{- $host := regexReplaceAll ":[^:]*$" (index . 3) "" }}
{{- $port := last (splitList ":" (index . 3)) | atoi }}
{{- if or (lt $port 1) (gt $port 65535) (not (contains ":" (index . 3))) }}
  {{- fail (printf "config: %s needs a port from 1 to 65535, but its address is %q" $what (index . 3)) }}
{{- end }}
{{- with get $m.ports (toString $port) }}
  {{- fail (printf "config: %s and %s both use port %d; choose another port for one of them" . $what $port) }}
{{- end }}
{{- $_ := set $m.ports (toString $port) $what }}
{{- $_ = merge (index . 1) (dict "port" $port) }}
{{- $_ = set (index . 1) "host" $host }}
{{- $_ = set (index . 1) "exposed" (not (regexMatch "^(localhost|127\\..*|\\[::1\\])$" $host)) }}
{{- end }}

{{/* odradek.listenerRoles finds the listeners for controllers, for other brokers and for clients. */}}
{{- define "odradek.listenerRoles" }}
{{- $controllers := splitList "," (get .user "controller.listener.names" | default "CONTROLLER" | upper | nospace) }}
{{- $roles := get .user "process.roles" | default "broker,controller" }}
{{- $byProtocol := get .user "security.inter.broker.protocol" }}
{{- $interBroker := get .user "inter.broker.listener.name" | default $byProtocol | default "NODES" | upper | trim }}
{{- $needed := dict }}
{{- if contains "controller" $roles }}{{ $_ := set $needed "controller.listener.names" (first $controllers) }}{{ end }}
{{- if contains "broker" $roles }}{{ $_ := set $needed "inter.broker.listener.name" $interBroker }}{{ end }}
{{- range $key, $name := $needed }}
  {{- if not (hasKey $.byName $name) }}
    {{- fail (printf "config: listeners has no listener %s; add it, or set %s" $name $key) }}
  {{- else if and (gt $.replicas 1) (not (get $.byName $name).exposed) }}
    {{- fail (printf "config: other pods cannot reach listener %s on a loopback address; remove its host" $name) }}
  {{- end }}
{{- end }}
{{- range $key, $_ := .user }}
  {{- $name := regexFind "^listener\\.name\\.[^.]+" $key | trimPrefix "listener.name." | upper }}
  {{- if and $name (not (or (hasKey $.byName $name) (has $name $controllers) (eq $name "EXTERNAL"))) }}
    {{- include "odradek.warn" (list $ (printf "config: %s applies to no listener; the listeners are %s" $key
      (keys $.byName | sortAlpha | join ", "))) }}
  {{- end }}
{{- end }}
{{- $_ := set . "controller" (first $controllers) }}
{{- $_ = set . "interBroker" $interBroker }}
{{- $_ = set . "controllerPort" (get .byName .controller | default (dict "port" 9093)).port }}
{{- $_ = set .defaults "controller.listener.names" "CONTROLLER" }}
{{- if and (not $byProtocol) (hasKey .byName "NODES") }}
  {{- $_ := set .defaults "inter.broker.listener.name" "NODES" }}
{{- end }}
{{- $forClients := list }}
{{- range .listeners }}
  {{- $_ := set . "forNodes" (or (has .name $controllers) (eq .name $interBroker)) }}
  {{- if and .exposed (not .forNodes) (ne .name "EXTERNAL") }}{{ $forClients = append $forClients . }}{{ end }}
{{- end }}
{{- $_ = set . "clients" (first $forClients | default (get .byName $interBroker) | default (first .listeners)) }}
{{- end }}

{{/* odradek.admin derives the probes and the scrape settings from admin.listener and admin.ssl. */}}
{{- define "odradek.admin" }}
{{- $address := ternary (get .user "admin.listener") ":9644" (hasKey .user "admin.listener") | trim }}
{{- if not $address }}
  {{- fail "config: the probes need admin.listener; to hide it from other pods, set it to 127.0.0.1:9644" }}
{{- end }}
{{- $tls := eq (get .user "admin.ssl") "true" }}
{{- $admin := dict "scheme" (ternary "https" "http" $tls) }}
{{- include "odradek.bind" (list . $admin "admin.listener" $address) }}
{{- $ownKeystore := get .user "admin.ssl.keystore.location" }}
{{- if and $tls (not (or $ownKeystore .hasKeystore)) }}
  {{- fail "config: admin.ssl=true needs a certificate; set tls.secret or admin.ssl.keystore.location" }}
{{- else if and $ownKeystore (not $tls) }}
  {{- include "odradek.warn" (list . "config: admin.ssl.keystore.location has no effect without admin.ssl=true") }}
{{- end }}
{{- if and .values.metrics.serviceMonitor.enabled (not $admin.exposed) }}
  {{- fail "metrics.serviceMonitor.enabled: Prometheus cannot reach admin.listener on a loopback address" }}
{{- end }}
{{- $_ := set $admin "restricted" (or .authenticates (get .user "admin.token.file")) }}
{{- $inherits := false }}
{{- range .listeners }}{{ if contains "SSL" .protocol }}{{ $inherits = true }}{{ end }}{{ end }}
{{- $_ = set $admin "credentialsNeedTLS" (and $inherits (not (get .user "admin.ssl"))) }}
{{- $_ = set . "admin" $admin }}
{{- end }}
