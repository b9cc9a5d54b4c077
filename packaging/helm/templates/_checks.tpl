{{/* Fails for values that the chart would drop, and for combinations that a node would refuse only after the rollout has stopped a pod. */}}
{{- define "meta.checkValues" -}}
{{- $auth := .Values.auth | default dict }}
{{- $tls := .Values.tls | default dict }}
{{- if $auth.secretName }}
{{- include "meta.checkUsers" (include "meta.users" . | fromJsonArray) }}
{{- else }}
{{- $defaults := dict "users" (list (dict "name" "root" "readOnly" false)) "strict" true }}
{{- include "meta.refuseChanges" (list "auth" $auth $defaults "auth.secretName" "the pods would have no login") }}
{{- end }}
{{- if not $tls.secretName }}
{{- $defaults := dict "domain" "databend-meta" "strict" true "clients" true }}
{{- include "meta.refuseChanges" (list "tls" $tls $defaults "tls.secretName" "the pods would have no TLS") }}
{{- end }}
{{- if include "meta.hasArchive" . }}
{{- include "meta.checkArchive" . }}
{{- else }}
{{- include "meta.refuseChanges" (list "backup" (.Values.backup | default dict) (dict "allowUnencrypted" false) "backup.url" "nothing would be archived") }}
{{- end }}
{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations is set but serviceAccount.create is not, so no account would get them; set it, or annotate your own account and remove the value" }}
{{- end }}
{{- end }}

{{/*
Fails if a section that is switched off has a value that is neither empty nor that of values.yaml. A copy of that file, and --reuse-values, repeat
the defaults. The arguments are the section's name, its values, its defaults, the value that switches it on, and what happens without that.
*/}}
{{- define "meta.refuseChanges" -}}
{{- $changed := list }}
{{- range $key, $value := index . 1 }}
{{- if not (has (toJson $value) (list "null" `""` (get (index $ 2) $key | toJson))) }}
{{- $changed = append $changed (print (first $) "." $key) }}
{{- end }}
{{- end }}
{{- with $changed }}
{{- fail (printf "%s is not set, so %s; set it, or remove %s" (index $ 3) (index $ 4) (join ", " .)) }}
{{- end }}
{{- end }}

{{- define "meta.checkUsers" -}}
{{- if or (first .).readOnly (first .).statusOnly }}
{{- fail "the first of auth.users is readOnly or statusOnly, but databend-metactl in the pods logs in as that user; put a read-write user first" }}
{{- end }}
{{- $names := list }}
{{- range . }}
{{- if eq .name "raft-secret" }}
{{- fail "auth.users has the name raft-secret, so that user's password would be the raft secret; choose another name" }}
{{- end }}
{{- if has .name $names }}
{{- fail (printf "auth.users has the name %s twice; give each user a name of its own" .name) }}
{{- end }}
{{- $names = append $names .name }}
{{- end }}
{{- end }}

{{- define "meta.checkArchive" -}}
{{- $backup := .Values.backup | default dict }}
{{- $url := $backup.url | default "" }}
{{- if and $backup.allowUnencrypted $backup.keySecretName }}
{{- fail "backup.allowUnencrypted is set beside backup.keySecretName, which encrypts the archive; remove backup.allowUnencrypted" }}
{{- end }}
{{- if hasPrefix "s3://" (lower $url) }}
{{- if not (or $backup.keySecretName $backup.allowUnencrypted) }}
{{- fail "backup.url names a bucket, which would get Databend's credentials in plain text; set backup.keySecretName, or backup.allowUnencrypted=true" }}
{{- end }}
{{- else if $url }}
{{- if not (include "meta.isOnSharedVolume" (list . (include "meta.directoryOf" $url))) }}
{{- fail (printf "backup.url %s is on no shared storage; use s3://BUCKET/PREFIX, file:///archive/DIRECTORY with backup.claimName, or a directory on a shared, writable volume of extraVolumeMounts" $url) }}
{{- end }}
{{- if $backup.allowUnencrypted }}
{{- fail "backup.allowUnencrypted is set, but backup.url names a directory, which needs no key; remove backup.allowUnencrypted" }}
{{- end }}
{{- end }}
{{- end }}

{{/* Renders the directory that a node reads from an archive's URL (src/io/real/bucket/url.cc), or nothing. Only a file URL is percent-decoded. */}}
{{- define "meta.directoryOf" -}}
{{- if hasPrefix "/" . }}
{{- clean . }}
{{- else }}
{{- $path := regexReplaceAll "^(?i:file:(//)?(localhost)?)" . "" }}
{{- if hasPrefix "/" $path }}{{ (print "file://" $path | urlParse).path | clean }}{{ end }}
{{- end }}
{{- end }}

{{/* Renders "true" if the innermost mount above a directory is writable and outlasts the pod. The arguments are the context and the directory. */}}
{{- define "meta.isOnSharedVolume" -}}
{{- $values := (first .).Values }}
{{- $isShared := dict }}
{{- if $values.backup.claimName }}{{ $_ := set $isShared "/archive" true }}{{ end }}
{{- range $mount := $values.extraVolumeMounts }}
{{- $_ := set $isShared (clean $mount.mountPath) false }}
{{- range $values.extraVolumes }}
{{- if and (eq .name $mount.name) (not $mount.readOnly) (not (hasKey . "emptyDir")) (not (hasKey . "ephemeral")) }}
{{- $_ := set $isShared (clean $mount.mountPath) true }}
{{- end }}
{{- end }}
{{- end }}
{{- $result := false }}
{{- range $path, $shared := $isShared }}
{{- if hasPrefix (print $path "/") (print (last $) "/") }}{{ $result = $shared }}{{ end }}
{{- end }}
{{- if $result }}true{{ end }}
{{- end }}
