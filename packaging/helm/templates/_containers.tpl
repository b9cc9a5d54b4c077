{{- define "meta.image" -}}
{{- $hint := "set image.repository to the image of `scripts/package --image` in your registry" -}}
image: {{ print (required $hint (.Values.image).repository) ":" (include "meta.tag" .) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy | default "IfNotPresent" }}
resources: {{ .Values.resources | default dict | toJson }}
terminationMessagePolicy: FallbackToLogsOnError
{{- end }}

{{- define "meta.container" -}}
{{- $scheme := include "meta.scheme" . | upper -}}
name: databend-meta
{{ include "meta.image" . }}
securityContext: {{ .Values.securityContext | default dict | toJson }}
command: [bash, -c]
{{- /* Kubernetes expands $(NAME) in arguments, and turns $$ into $. */}}
args: [{{ .Files.Get "files/start.sh" | replace "$" "$$" | toJson }}]
env: {{- include "meta.env" . | nindent 2 }}
ports:
  - {name: grpc, containerPort: 9191}
  - {name: admin, containerPort: 28002}
  - {name: raft, containerPort: 28004}
startupProbe:
  httpGet: {path: /v1/health, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 300
  terminationGracePeriodSeconds: 30
livenessProbe:
  httpGet: {path: /v1/health, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
  terminationGracePeriodSeconds: 30
readinessProbe:
  {{- /* The status route answers once the node has converted its data, and needs no quorum. */}}
  httpGet: {path: {{ if .Values.takeover }}/v1/cluster/status{{ else }}/v1/ready{{ end }}, port: admin, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 3
volumeMounts:
  - {name: config, mountPath: /etc/databend/config, readOnly: true}
  - {name: size, mountPath: /etc/databend/size, readOnly: true}
  - {name: tmp, mountPath: /tmp}
  {{- /* databend-metactl keeps its temporary state in /var/tmp, and the root is read-only. */}}
  {{- $paths := list }}
  {{- range .Values.extraVolumeMounts }}{{ $paths = append $paths (clean .mountPath) }}{{ end }}
  {{- if not (has "/var/tmp" $paths) }}
  - {name: tmp, mountPath: /var/tmp}
  {{- end }}
  - {name: data, mountPath: /data/databend-meta}
  {{- range $name, $_ := include "meta.secrets" . | fromYaml }}
  - {name: {{ $name }}, mountPath: /etc/databend/{{ $name }}, readOnly: true}
  {{- end }}
  {{- if (.Values.backup).claimName }}
  - {name: archive, mountPath: /archive}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "meta.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef: {fieldPath: metadata.name}
- name: POD_NAMESPACE
  valueFrom:
    fieldRef: {fieldPath: metadata.namespace}
- {name: STATEFUL_SET, value: {{ include "meta.fullname" . | quote }}}
- {name: CLUSTER_DOMAIN, value: {{ include "meta.clusterDomain" . | quote }}}
- {name: KVSRV_RAFT_DIR, value: /data/databend-meta/raft}
{{- if ((.Values.resources).limits).memory }}
- name: METASRV_MEMORY_BUDGET
  valueFrom:
    resourceFieldRef: {resource: limits.memory, divisor: "1"}
{{- end }}
{{- if (.Values.auth).secretName }}
{{- $user := (include "meta.users" . | fromJsonArray | first).name }}
- {name: METACTL_USERNAME, value: {{ quote $user }}}
- name: METACTL_PASSWORD
  valueFrom:
    secretKeyRef: {name: {{ quote .Values.auth.secretName }}, key: {{ quote $user }}}
{{- end }}
{{- if eq (include "meta.scheme" .) "https" }}
- {name: METACTL_TLS_CA, value: /etc/databend/tls/ca.crt}
- {name: METACTL_TLS_DOMAIN, value: {{ include "meta.tlsDomain" . | quote }}}
{{- end }}
{{- if (.Values.backup).credentialsSecretName }}
- {name: AWS_SHARED_CREDENTIALS_FILE, value: /etc/databend/backup-credentials/credentials}
{{- end }}
{{- range .Values.env }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* Upstream's chart runs as root, and some volumes ignore fsGroup. A list of no or one container. */}}
{{- define "meta.chown" -}}
{{- $user := (.Values.securityContext).runAsUser | default (.Values.podSecurityContext).runAsUser }}
{{- if and .Values.takeover $user (include "meta.isOn" .Values.takeoverChown | eq "true") -}}
- name: chown
  {{- include "meta.image" . | nindent 2 }}
  securityContext:
    runAsNonRoot: false
    runAsUser: 0
    readOnlyRootFilesystem: true
    allowPrivilegeEscalation: false
    capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE]}
  # A volume that refuses the change may be usable all the same. Otherwise the node names the file.
  command: [bash, -c, "chown -R {{ int64 $user }} /data/databend-meta || true"]
  volumeMounts:
    - {name: data, mountPath: /data/databend-meta}
{{- else -}}
[]
{{- end }}
{{- end }}
