# 1, 3 or 5. The members follow this value, not `kubectl scale`.
replicaCount: 3

image:
  # Required: no public registry has the image.
  repository: ""
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# True only for the upgrade that replaces upstream's chart: readiness then does not wait for a quorum.
takeover: false
# With `takeover`, an init container runs as root and gives the files to the pod's user: some volumes ignore fsGroup.
takeoverChown: true
# False if the release came from upstream's chart and its Service has a cluster IP, which Kubernetes cannot remove.
headless: true

persistence:
  size: 10Gi
  storageClass: ""

# The memory limit is the node's memory budget. Give it at least 512Mi.
resources:
  requests: {cpu: 500m, memory: 2Gi}
  limits: {memory: 2Gi}

# Helm refuses to change a value of `auth` or `tls` without its `secretName`, and of `backup` without `url`.
auth:
  # Turns on logins and the raft secret. The Secret has the key `raft-secret`, and each user's password under the user's name.
  secretName: ""
  # databend-metactl in the pods logs in as the first user, which must be neither `readOnly` nor `statusOnly`.
  # A user with `statusOnly` reads metrics and status, and no key.
  users:
    - {name: root, readOnly: false}
  # False still admits callers without credentials, and the user root, while you close a running cluster.
  strict: true

tls:
  # Turns on mutual TLS between nodes. The Secret has `tls.crt`, `tls.key` and `ca.crt`; the certificate is for server and client use.
  secretName: ""
  # A DNS name in the certificate.
  domain: databend-meta
  # False allows plain text too on all ports, while you close a running cluster.
  strict: true
  # The client port and the admin port also use the certificate.
  clients: true

backup:
  # Turns on continuous backup: s3://BUCKET/PREFIX, file:///archive/DIRECTORY with `claimName`, or a directory on a shared
  # volume of `extraVolumeMounts`. The variable METASRV_BACKUP_URL in `env` may stand for it.
  url: ""
  # Empty values leave the node's defaults.
  retention: ""
  fullInterval: ""
  uploadInterval: ""
  logKeep: ""
  # What the pods do when all volumes are lost: refuse, which is the default, restore or start.
  ifEmpty: ""
  # A Secret whose key `key` encrypts the archive. A bucket needs it, or `allowUnencrypted`.
  keySecretName: ""
  # Only for a bucket without a key.
  allowUnencrypted: false
  # A Secret whose key `credentials` is an AWS credentials file.
  credentialsSecretName: ""
  # A ReadWriteMany claim, which every pod mounts at /archive.
  claimName: ""

monitoring:
  # A PodMonitor and a PrometheusRule; they need the Prometheus Operator.
  enabled: false
  # A ConfigMap for Grafana's dashboard sidecar.
  dashboard: false
  # The labels by which your Prometheus selects monitors and rules.
  labels: {}

logLevel: Warn,databend_=Info,openraft=Info
# Further variables of the container, such as KVSRV_HEARTBEAT_INTERVAL.
env: []

clusterDomain: cluster.local
# "::" for IPv6.
listenHost: 0.0.0.0
# The pause of a rolling update after each pod. DNS caches must learn the pod's new address before the next pod stops.
minReadySeconds: 30
# A deleted pod keeps serving for up to this long while the other pods need it for their quorum. 0: it stops at once.
stopWaitSeconds: 86400

nameOverride: ""
fullnameOverride: ""
serviceAccount:
  create: false
  # Empty: the release's full name with `create`, otherwise `serviceAccountName`.
  name: ""
  # For example eks.amazonaws.com/role-arn, for the archive's bucket. They need `create`.
  annotations: {}
serviceAccountName: default
podAnnotations: {}
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
# Empty: the pods prefer different machines.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
extraContainers: []
extraInitContainers: []
extraVolumes: []
# Of the node's container.
extraVolumeMounts: []
