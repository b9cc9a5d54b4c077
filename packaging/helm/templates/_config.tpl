{{/* The configuration file of every node. It must not depend on replicaCount: a change of it restarts the pods. */}}
{{- define "meta.config" -}}
{{- include "meta.checkValues" . }}
{{- $host := .Values.listenHost | default "0.0.0.0" }}
{{- if and (contains ":" $host) (not (hasPrefix "[" $host)) }}{{ $host = printf "[%s]" $host }}{{ end }}
{{- $tlsOptional := include "meta.isOn" (.Values.tls).strict | ne "true" -}}
admin_api_address = "{{ $host }}:28002"
grpc_api_address = "{{ $host }}:9191"
{{- if eq (include "meta.scheme" .) "https" }}
{{- range list "admin" "grpc" }}
{{ . }}_tls_server_cert = "/etc/databend/tls/tls.crt"
{{ . }}_tls_server_key = "/etc/databend/tls/tls.key"
{{- end }}
api_tls_optional = {{ $tlsOptional }}
{{- end }}

[log.file]
on = false

[log.stderr]
on = true
level = {{ .Values.logLevel | default "Warn" | quote }}

[raft_config]
raft_listen_host = {{ quote $host }}
raft_api_port = 28004
cluster_size_file = "/etc/databend/size/replicas"
{{- with include "meta.stopWaitSeconds" . | int }}
stop_wait = "{{ . }}s"
{{- end }}
{{- with ((.Values.resources).limits).cpu }}
{{- $cores := divf (toString . | trimSuffix "m") (toString . | hasSuffix "m" | ternary 1000 1) }}
busy_poll = {{ ge $cores 1.0 }}
{{- end }}
{{- if (.Values.tls).secretName }}
raft_tls_cert = "/etc/databend/tls/tls.crt"
raft_tls_key = "/etc/databend/tls/tls.key"
raft_tls_ca = "/etc/databend/tls/ca.crt"
raft_tls_domain = {{ include "meta.tlsDomain" . | quote }}
raft_tls_optional = {{ $tlsOptional }}
{{- end }}
{{- if (.Values.auth).secretName }}
{{- $users := include "meta.users" . | fromJsonArray }}
{{- $strict := include "meta.isOn" .Values.auth.strict }}
raft_secret_file = "/etc/databend/auth/raft-secret"
raft_accepted_secrets_file = "/etc/databend/auth/raft-secret"
raft_secret_strict = {{ $strict }}

[grpc_auth]
strict = {{ $strict }}
{{- $hasRoot := false }}
{{- range $users }}
{{- $hasRoot = or $hasRoot (eq .name "root") }}

[[grpc_auth.credentials]]
username = {{ quote .name }}
password_file = "/etc/databend/auth/{{ .name }}"
read_only = {{ .readOnly | default false }}
{{- if .statusOnly }}
status_only = true
{{- end }}
{{- end }}
{{- if not (or $hasRoot (eq $strict "true")) }}

# Clients of an open cluster log in as root. Until `strict`, any password will do.
[[grpc_auth.credentials]]
username = "root"
password_file = "/etc/databend/auth/{{ (first $users).name }}"
{{- end }}
{{- end }}
{{- with .Values.backup }}
{{- if include "meta.hasArchive" $ }}

[backup]
{{- range $key, $value := pick . "url" "retention" "fullInterval" "uploadInterval" "logKeep" "ifEmpty" }}
{{- if $value }}
{{ snakecase $key }} = {{ quote $value }}
{{- end }}
{{- end }}
{{- if .keySecretName }}
key_file = "/etc/databend/backup-key/key"
{{- end }}
{{- if .allowUnencrypted }}
allow_unencrypted = true
{{- end }}
{{- end }}
{{- end }}
{{- end }}
