{{/* The configuration file of every node. It must not depend on replicaCount: a change of it restarts the pods. */}}
{{- define "meta.config" -}}
admin_api_address = "{{ .Values.listenHost }}:28002"
grpc_api_address = "{{ .Values.listenHost }}:9191"
{{- if eq (include "meta.scheme" .) "https" }}
{{- range list "admin" "grpc" }}
{{ . }}_tls_server_cert = "/etc/databend/tls/tls.crt"
{{ . }}_tls_server_key = "/etc/databend/tls/tls.key"
{{- end }}
{{- end }}

[log.file]
on = false

[log.stderr]
on = true
level = {{ quote .Values.logLevel }}

[raft_config]
raft_listen_host = {{ quote .Values.listenHost }}
raft_api_port = 28004
{{- with (.Values.resources.limits | default dict).cpu }}
{{- $cores := divf (toString . | trimSuffix "m") (toString . | hasSuffix "m" | ternary 1000 1) }}
busy_poll = {{ ge $cores 1.0 }}
{{- end }}
{{- if .Values.tls.secretName }}
raft_tls_cert = "/etc/databend/tls/tls.crt"
raft_tls_key = "/etc/databend/tls/tls.key"
raft_tls_ca = "/etc/databend/tls/ca.crt"
raft_tls_domain = {{ quote .Values.tls.domain }}
raft_tls_optional = {{ not .Values.tls.strict }}
{{- end }}
{{- if .Values.auth.secretName }}
{{- if (first .Values.auth.users).readOnly }}
{{- fail "the first of auth.users is readOnly, but the chart transfers leadership as that user; put a read-write user first" }}
{{- end }}
raft_secret_file = "/etc/databend/auth/raft-secret"
raft_accepted_secrets_file = "/etc/databend/auth/raft-secret"
raft_secret_strict = {{ .Values.auth.strict }}

[grpc_auth]
strict = {{ .Values.auth.strict }}
{{- range .Values.auth.users }}

[[grpc_auth.credentials]]
username = {{ quote .name }}
password_file = "/etc/databend/auth/{{ .name }}"
read_only = {{ .readOnly | default false }}
{{- end }}
{{- end }}
{{- with .Values.backup }}
{{- if .url }}
{{- if not (or (hasPrefix "s3://" .url) (and .claimName (regexMatch "^(file://)?/archive(/|$)" .url))) }}
{{- fail (printf "backup.url %s is on no shared storage; use s3://BUCKET/PREFIX, or file:///archive/DIRECTORY with backup.claimName" .url) }}
{{- end }}

[backup]
{{- range $key, $value := pick . "url" "retention" "fullInterval" "uploadInterval" "logKeep" "ifEmpty" }}
{{- if $value }}
{{ snakecase $key }} = {{ quote $value }}
{{- end }}
{{- end }}
{{- if .keySecretName }}
key_file = "/etc/databend/backup-key/key"
{{- end }}
{{- end }}
{{- end }}
{{- end }}
