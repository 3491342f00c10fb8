{{/* odradek.security sets the defaults for tls.secret and users.secret, and notes whether clients authenticate. */}}
{{- define "odradek.security" }}
{{- $v := .values }}
{{- if $v.tls.secret }}
  {{- if not (get .user "ssl.keystore.key") }}
    {{- $_ := merge .defaults (dict "ssl.keystore.type" "PEM"
      "ssl.keystore.location" (print "/etc/odradek/tls/" ($v.tls.keystore | default "tls-combined.pem"))) }}
  {{- end }}
  {{- if and $v.tls.truststore (not (get .user "ssl.truststore.certificates")) }}
    {{- $_ := merge .defaults (dict "ssl.truststore.type" "PEM"
      "ssl.truststore.location" (print "/etc/odradek/tls/" $v.tls.truststore)) }}
  {{- end }}
{{- end }}
{{- if and $v.external.enabled $v.external.tlsSecret }}
  {{- if not (contains "SSL" .byName.EXTERNAL.protocol) }}
    {{- fail "external.tlsSecret has no effect, because the listener EXTERNAL does not use TLS; set tls.secret" }}
  {{- end }}
  {{- $_ := set .defaults "listener.name.external.ssl.keystore.location" "/etc/odradek/external/tls-combined.pem" }}
{{- end }}
{{- if $v.users.secret }}{{ include "odradek.users" . }}{{ end }}
{{- $all := mergeOverwrite (deepCopy .defaults) .user }}
{{- $_ := set . "hasKeystore" (or (get $all "ssl.keystore.location") (get $all "ssl.keystore.key")) }}
{{- $_ = set . "authenticates" (get $all "authorizer.class.name") }}
{{- range .listeners }}
  {{- $prefix := printf "listener.name.%s." (lower .name) }}
  {{- $ownKeystore := or (get $all (print $prefix "ssl.keystore.location"))
    (get $all (print $prefix "ssl.keystore.key")) }}
  {{- if and (contains "SSL" .protocol) (not (or $.hasKeystore $ownKeystore)) }}
    {{- fail (printf "listener %s uses %s but has no certificate; set tls.secret" .name .protocol) }}
  {{- end }}
  {{- $auth := get $all (print $prefix "ssl.client.auth") }}
  {{- if eq .protocol "SSL" }}{{ $auth = $auth | default (get $all "ssl.client.auth") }}{{ end }}
  {{- $_ := set . "mutualTLS" (and (contains "SSL" .protocol) (eq (lower $auth) "required")) }}
  {{- $_ = set . "authenticates" (or .mutualTLS (contains "SASL" .protocol)) }}
  {{- $_ = set . "mechanisms" (get $all (print $prefix "sasl.enabled.mechanisms")
    | default (get $all "sasl.enabled.mechanisms") | nospace | splitList ",") }}
  {{- if .authenticates }}{{ $_ := set $ "authenticates" true }}{{ end }}
{{- end }}
{{- $open := eq (get $all "allow.everyone.if.no.acl.found" | lower) "true" }}
{{- if and (get $all "authorizer.class.name") (not (or (get $all "super.users") $open)) }}
  {{- fail "config: authorizer.class.name would deny the nodes' own requests; set users.secret, or super.users" }}
{{- end }}
{{- end }}

{{/* odradek.users lets nodes authenticate with PLAIN as the super user node, and clients with SCRAM. */}}
{{- define "odradek.users" }}
{{- $jaas := print "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"node\" "
  "password=\"$(NODE_PASSWORD)\" user_node=\"$(NODE_PASSWORD)\""
  (ternary ";" " alternate_user_node=\"$(NODE_ALTERNATE_PASSWORD)\";" (eq (len .passwordKeys) 1)) }}
{{- $_ := merge .defaults (dict "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  "super.users" (print "User:node;User:" .values.users.administrator | replace "$" "$$")
  "sasl.enabled.mechanisms" "PLAIN" "sasl.mechanism.controller.protocol" "PLAIN"
  "sasl.mechanism.inter.broker.protocol" "PLAIN") }}
{{- if and (hasKey .user "super.users") (not (regexMatch "(^|;)\\s*User:node\\s*(;|$)" (get .user "super.users"))) }}
  {{- $_ := set .merged "super.users" (list "User:node" (get .user "super.users") | compact | join ";") }}
{{- end }}
{{- $requested := get .user "sasl.enabled.mechanisms" | nospace | splitList "," | compact }}
{{- $plainUsers := or (hasKey .user "sasl.jaas.config") (hasKey .user "plain.sasl.jaas.config") }}
{{- $scram := list "SCRAM-SHA-256" "SCRAM-SHA-512" }}
{{- range $name, $key := dict .controller "sasl.mechanism.controller.protocol"
  .interBroker "sasl.mechanism.inter.broker.protocol" }}
  {{- $prefix := printf "listener.name.%s." (lower $name) }}
  {{- $mechanism := get $.user $key | default "PLAIN" }}
  {{- $_ := set $.defaults (print $prefix "plain.sasl.jaas.config") $jaas }}
  {{- $enabled := list $mechanism }}
  {{- if eq $name $.clients.name }}{{ $enabled = concat $enabled $scram }}{{ end }}
  {{- if or $requested (ne (join "," $enabled) "PLAIN") }}
    {{- $_ := set $.defaults (print $prefix "sasl.enabled.mechanisms") (uniq $enabled | join ",") }}
  {{- end }}
{{- end }}
{{- range .listeners }}
  {{- $prefix := printf "listener.name.%s." (lower .name) }}
  {{- $plain := or $plainUsers (hasKey $.user (print $prefix "plain.sasl.jaas.config")) }}
  {{- $others := ternary $requested (without $requested "PLAIN") $plain }}
  {{- if and $plain (not $requested) (ne .name "CLIENTS") }}{{ $others = list "PLAIN" }}{{ end }}
  {{- if and (not .forNodes) (contains "SASL" .protocol) }}
    {{- $_ := set $.defaults (print $prefix "sasl.enabled.mechanisms") (concat $scram $others | uniq | join ",") }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
odradek.exposure keeps a cluster without authentication inside its namespace. An upgrade keeps the access that
applications already have. It takes (list MODEL NAMESPACE).
*/}}
{{- define "odradek.exposure" }}
{{- $m := index . 0 }}
{{- $e := $m.values.external }}
{{- if and $e.enabled (not (or $e.allowUnauthenticated $m.byName.EXTERNAL.authenticates)) }}
  {{- $isNew := not $m.upgrades }}
  {{- if $m.installed }}{{ $isNew = not (lookup "v1" "Service" (index . 1) (print $m.name "-external")) }}{{ end }}
  {{- if $isNew }}
    {{- fail (print "external.enabled would let anyone who reaches the Services read and delete all data; set "
      "tls.secret and users.secret, or set external.allowUnauthenticated=true if the network is restricted") }}
  {{- end }}
{{- end }}
{{- $open := false }}
{{- range $m.listeners }}
  {{- $forClients := or (not .forNodes) (eq .name $m.clients.name) }}
  {{- if and .exposed $forClients (not .authenticates) }}{{ $open = true }}{{ end }}
{{- end }}
{{- $stated := dig "enabled" "auto" ($m.values.networkPolicy | default dict) | toString }}
{{- $mayAdd := or (not $m.upgrades) (dig "data" "network-policy" "" $m.installed) }}
{{- $_ := set $m "isolated" (or (eq $stated "true") (and (eq $stated "auto") $open $mayAdd)) }}
{{- end }}
