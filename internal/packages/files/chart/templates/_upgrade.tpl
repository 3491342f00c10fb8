{{/*
odradek.withholds prints "true" for a nested property that an upgrade must not apply. The first chart ignored nested
properties, so one that deletes records or is invalid stays without effect until the user writes it as a dotted key.
The chart's ConfigMap lists these properties, and the first chart has no ConfigMap. It takes
(list MODEL DOTTED-PROPERTIES PROPERTY).
*/}}
{{- define "odradek.withholds" }}
{{- $m := index . 0 }}
{{- $p := index . 2 }}
{{- $earlier := dig "data" "withheld" "" $m.installed | splitList "," }}
{{- if and $m.upgrades (or (not $m.installed) (has $p.key $earlier)) }}
  {{- $risk := ternary "is invalid" "could delete data" (hasKey $p "error") }}
  {{- if or $p.error (include "odradek.deletesSooner" (rest .)) }}
    {{- $_ := set $m "withheld" (append $m.withheld $p.key) }}
    {{- include "odradek.warn" (list $m (printf
      "config: the nested key %s %s, so this upgrade does not apply it; to apply it, use --set 'config.%s=VALUE'"
      $p.key $risk (replace "." "\\." $p.key))) }}
    {{- true }}
  {{- end }}
{{- end }}
{{- end }}

{{/*
odradek.deletesSooner prints "true" if a property removes data that the other properties keep. It takes
(list OTHER-PROPERTIES PROPERTY).
*/}}
{{- define "odradek.deletesSooner" }}
{{- $others := index . 0 }}
{{- $p := index . 1 }}
{{- $text := $p.text | trim | trimAll "\"'" }}
{{- $limit := float64 $text }}
{{- $millis := dict "log.retention.hours" 3600000 "log.retention.minutes" 60000 "log.retention.ms" 1 }}
{{- $defaults := dict "log.retention.bytes" -1 "offsets.retention.minutes" 10080 }}
{{- $before := get $defaults $p.key }}
{{- if hasKey $millis $p.key }}
  {{- $limit = mulf $limit (get $millis $p.key) }}
  {{- $before = 604800000 }}
  {{- range $key := keys $millis | sortAlpha }}{{/* the smallest unit takes precedence */}}
    {{- with get $others $key }}{{ $before = mulf (trim .) (get $millis $key) }}{{ end }}
  {{- end }}
{{- end }}
{{- if eq $p.key "log.cleanup.policy" }}
  {{- if contains "compact" (lower $text) }}true{{ end }}
{{- else if and $before (ge $limit 0.0) (or (lt (float64 $before) 0.0) (lt $limit (float64 $before))) }}true
{{- end }}
{{- end }}

{{/*
odradek.findUnknown warns of the values that values.yaml does not have. The first chart ignored them. It takes
(list MODEL PREFIX VALUES DEFAULTS).
*/}}
{{- define "odradek.findUnknown" }}
{{- $m := index . 0 }}
{{- $defaults := index . 3 }}
{{- $forKubernetes := list "resources" "podSecurityContext" "securityContext" "readinessProbe" "livenessProbe" }}
{{- range $name, $value := index . 2 }}
  {{- $path := print (index $ 1) $name }}
  {{- $default := get $defaults $name }}
  {{- if has $path (concat $forKubernetes (list "global" "enabled" "operator.resources")) }}
  {{- else if not (hasKey $defaults $name) }}
    {{- include "odradek.warn" (list $m (printf "%s is not a value of this chart, and has no effect" $path)) }}
  {{- else if and (kindIs "map" $default) $default (kindIs "map" $value) }}
    {{- include "odradek.findUnknown" (list $m (print $path ".") $value $default) }}
  {{- end }}
{{- end }}
{{- end }}
