{{/* Names and selector labels must equal those of upstream's chart: a StatefulSet cannot change them. */}}
{{- define "meta.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{- define "meta.fullname" -}}
{{- $name := include "meta.name" . }}
{{- $full := .Values.fullnameOverride | default (contains $name .Release.Name | ternary .Release.Name (print .Release.Name "-" $name)) }}
{{- if gt (len $full) 52 }}
{{- fail (printf "the name %s has more than 52 characters, the limit for a StatefulSet; set a shorter fullnameOverride" $full) }}
{{- end }}
{{- $full }}
{{- end }}

{{- define "meta.peerDomain" -}}
{{ include "meta.fullname" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "meta.selector" -}}
app.kubernetes.io/name: {{ include "meta.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "meta.labels" -}}
{{ include "meta.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* The scheme of the admin port. */}}
{{- define "meta.scheme" -}}
{{ if and .Values.tls.secretName .Values.tls.clients }}https{{ else }}http{{ end }}
{{- end }}
