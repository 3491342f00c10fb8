{{/*
odradek.storage lists the pod's volumes, and reports a path under config that is on none of them. The root file system
is read-only, and anything on it would be lost when the pod restarts.
*/}}
{{- define "odradek.storage" }}
{{- $v := .values }}
{{- $claims := list (dict "name" "data" "size" $v.storage.size "className" $v.storage.className) }}
{{- $mounts := list (dict "name" "data" "mountPath" "/var/lib/odradek") }}
{{- $directories := list "/var/lib/odradek/data" }}
{{- range $v.storage.additionalVolumes }}
  {{- $claims = append $claims . }}
  {{- $mounts = append $mounts (dict "name" .name "mountPath" (print "/var/lib/odradek-" .name)) }}
  {{- $directories = append $directories (printf "/var/lib/odradek-%s/data" .name) }}
{{- end }}
{{- if $v.storage.additionalVolumes }}{{ $_ := set .defaults "log.dirs" (join "," $directories) }}{{ end }}
{{- $volumes := list }}
{{- $mirrors := ($v.mirror | default dict).secret }}
{{- if $mirrors }}{{ $_ := set .defaults "mirror.sources.dir" "/etc/odradek/mirrors" }}{{ end }}
{{- $catalog := ($v.iceberg | default dict).catalogSecret }}
{{- $lake := get .user "iceberg.url" }}
{{- if $catalog }}
  {{- if not $lake }}{{ fail "iceberg.catalogSecret needs iceberg.url under config" }}{{ end }}
  {{- $_ := set .defaults "iceberg.catalog.file" "/etc/odradek/iceberg/catalog.properties" }}
{{- end }}
{{- range $name, $secret := dict "tls" $v.tls.secret "users" $v.users.secret "mirrors" $mirrors "iceberg" $catalog
  "external" (ternary $v.external.tlsSecret "" $v.external.enabled) }}
  {{- if $secret }}
    {{- $volumes = append $volumes (dict "name" $name "secret"
      (dict "secretName" (toString $secret) "defaultMode" 0440)) }}
    {{- $mounts = append $mounts (dict "name" $name "mountPath" (print "/etc/odradek/" $name) "readOnly" true) }}
  {{- end }}
{{- end }}
{{- $volumes = append $volumes (dict "name" "client" "configMap" (dict "name" (print .name "-chart"))) }}
{{- $mounts = append $mounts (dict "name" "client" "mountPath" "/etc/odradek/client" "readOnly" true) }}
{{- $volumes = concat $volumes ($v.extraVolumes | default list) }}
{{- $mounts = concat $mounts ($v.extraVolumeMounts | default list) }}
{{- $names := list "placement" }}
{{- range concat $claims $volumes }}
  {{- if has .name $names }}{{ fail (printf "two volumes have the name %s; rename yours" .name) }}{{ end }}
  {{- $names = append $names .name }}
{{- end }}
{{- range $v.extraVolumeMounts }}
  {{- if not (has .name $names) }}{{ fail (printf "extraVolumeMounts: extraVolumes has no volume %s" .name) }}{{ end }}
{{- end }}
{{- $_ := merge . (dict "claims" $claims "volumes" $volumes "mounts" $mounts) }}
{{- if hasKey .user "log.dir" }}
  {{- include "odradek.warn" (list . "config: the image sets log.dirs, which overrides log.dir; set log.dirs") }}
{{- end }}
{{- $first := get .user "log.dirs" | splitList "," | first | trim | clean }}
{{- range $mounts }}
  {{- if and (eq (clean .mountPath) $first) (not (get $.user "recorder.path")) }}
    {{- $_ := set $ "cannotRecord" true }}
  {{- end }}
{{- end }}
{{- if hasPrefix "file://" $lake }}
  {{- include "odradek.checkPath" (list . "iceberg.url" (trimPrefix "file://" $lake) true) }}
{{- end }}
{{- range $key, $text := .user }}
  {{- $written := has $key (list "log.dirs" "metadata.log.dir" "recorder.path") }}
  {{- if or $written (regexMatch "(store\\.location|\\.token\\.file|\\.(secret|catalog)\\.file)$" $key) }}
    {{- range ternary (splitList "," $text) (list $text) (eq $key "log.dirs") }}
      {{- if or (trim .) (eq $key "log.dirs") }}
        {{- include "odradek.checkPath" (list $ $key (trim .) $written) }}
      {{- end }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* odradek.checkPath takes (list MODEL KEY PATH WRITTEN). A relative path starts at /var/lib/odradek. */}}
{{- define "odradek.checkPath" }}
{{- $written := index . 3 }}
{{- $path := index . 2 | trimAll "\"'" }}
{{- $found := hasPrefix "$(" $path }}
{{- $path = ternary $path (print "/var/lib/odradek/" $path) (isAbs $path) | clean }}
{{- range (index . 0).mounts }}
  {{- if and (hasPrefix (print (clean .mountPath) "/") (print $path "/")) (not (and $written .readOnly)) }}
    {{- $found = true }}
  {{- end }}
{{- end }}
{{- /* A custom image or a sidecar injector can provide files, but not persistent storage. */}}
{{- if and (not $found) (or $written (hasPrefix "/etc/odradek/" $path)) }}
  {{- $text := printf "config: %s=%s is not on a%s volume of the pod; change the path, or add extraVolumeMounts"
    (index . 1) (index . 2) (ternary " writable" "" $written) }}
  {{- if has (index . 1) (list "log.dirs" "metadata.log.dir") }}{{ fail $text }}{{ end }}
  {{- include "odradek.warn" (list (index . 0) $text) }}
{{- end }}
{{- end }}
