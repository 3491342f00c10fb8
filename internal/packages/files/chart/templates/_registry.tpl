{{/*
odradek.httpAPIs configures the schema registry, and lists every port of a node under published. The value registry is
absent after `helm upgrade --reuse-values` from an earlier chart.
*/}}
{{- define "odradek.httpAPIs" }}
{{- $_ := set . "published" (append .listeners (merge (dict "portName" "admin") .admin)) }}
{{- if (.values.registry | default dict).enabled }}
  {{- $_ := set .defaults "schema.registry.listener" ":8081" }}
{{- end }}
{{- range $prefix, $portName := dict "schema.registry" "registry" "http.proxy" "http-proxy" }}
  {{- $key := print $prefix ".listener" }}
  {{- $address := get (ternary $.user $.defaults (hasKey $.user $key)) $key | trim }}
  {{- if and $address (contains "broker" (get $.user "process.roles" | default "broker")) }}
    {{- $sslKey := print $prefix ".ssl" }}
    {{- if contains "SSL" $.clients.protocol }}{{ $_ := set $.defaults $sslKey "true" }}{{ end }}
    {{- $tls := eq (get $.user $sslKey | default (get $.defaults $sslKey) | lower) "true" }}
    {{- if and $tls (not (or $.hasKeystore (contains "SSL" $.clients.protocol))) }}
      {{- fail (printf "config: %s=true needs a certificate; set tls.secret" $sslKey) }}
    {{- end }}
    {{- $api := dict "portName" $portName "scheme" (ternary "https" "http" $tls) }}
    {{- include "odradek.bind" (list $ $api $key $address) }}
    {{- $_ := set $ "published" (append $.published $api) }}
    {{- if $api.exposed }}{{ $_ := set $ $portName $api }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}
