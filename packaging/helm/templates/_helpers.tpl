{{/* Names and selector labels must equal those of upstream's chart: a StatefulSet cannot change them. */}}
{{- define "meta.name" -}}
{{ .Values.nameOverride | default .Chart.Name | lower }}
{{- end }}

{{- define "meta.fullname" -}}
{{- $name := include "meta.name" . }}
{{- $full := .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name)) }}
{{- if gt (len $full) 52 }}
{{- fail (printf "the name %s has more than 52 characters, the limit for a StatefulSet; set a shorter fullnameOverride" $full) }}
{{- end }}
{{- $full }}
{{- end }}

{{- define "meta.clusterDomain" -}}
{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{/* YAML reads a tag such as 20260101 as a number. */}}
{{- define "meta.tag" -}}
{{- $tag := (.Values.image).tag | default .Chart.AppVersion }}
{{- kindIs "string" $tag | ternary $tag (toJson $tag) }}
{{- end }}

{{- define "meta.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $account.name | default ($account.create | default false | ternary (include "meta.fullname" .) .Values.serviceAccountName) | default "default" }}
{{- end }}

{{/* Makes a valid label of a version. Flux appends "+REVISION" to that of a chart. */}}
{{- define "meta.labelValue" -}}
{{ regexReplaceAll "[^-._a-zA-Z0-9]" . "_" | trunc 63 | trimAll "-._" | quote }}
{{- end }}

{{/* For a value that is true unless it is set to false: null must not switch protection off. */}}
{{- define "meta.isOn" -}}
{{ ne (toString .) "false" }}
{{- end }}

{{- define "meta.selector" -}}
app.kubernetes.io/name: {{ include "meta.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "meta.labels" -}}
{{ include "meta.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ include "meta.tag" . | include "meta.labelValue" }}
helm.sh/chart: {{ print .Chart.Name "-" .Chart.Version | include "meta.labelValue" }}
{{- end }}

{{/* The scheme of the admin port. */}}
{{- define "meta.scheme" -}}
{{ if and (.Values.tls).secretName (include "meta.isOn" (.Values.tls).clients | eq "true") }}https{{ else }}http{{ end }}
{{- end }}

{{/* The users of [grpc_auth], as JSON. */}}
{{- define "meta.users" -}}
{{ .Values.auth.users | default (list (dict "name" "root")) | toJson }}
{{- end }}

{{/* Renders "true" or nothing. The variable lets the archive's URL come from a Secret. */}}
{{- define "meta.hasArchive" -}}
{{- $has := (.Values.backup).url }}
{{- range .Values.env }}{{ $has = or $has (and (eq (toString .name) "METASRV_BACKUP_URL") (or .value .valueFrom)) }}{{ end }}
{{- if $has }}true{{ end }}
{{- end }}

{{- define "meta.stopWaitSeconds" -}}
{{ kindIs "invalid" .Values.stopWaitSeconds | ternary 86400 .Values.stopWaitSeconds | int }}
{{- end }}

{{- define "meta.tlsDomain" -}}
{{ .Values.tls.domain | default "databend-meta" }}
{{- end }}
