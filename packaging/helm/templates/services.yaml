# Gives each pod its DNS name. Nodes must reach each other before they are ready, because readiness needs a quorum.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "meta.fullname" . }}
  labels: {{- include "meta.labels" . | nindent 4 }}
spec:
  {{- if include "meta.isOn" .Values.headless | eq "true" }}
  clusterIP: None
  {{- end }}
  publishNotReadyAddresses: true
  selector: {{- include "meta.selector" . | nindent 4 }}
  ports:
    - {name: grpc, port: 9191, targetPort: grpc}
    - {name: admin, port: 28002, targetPort: admin}
    - {name: raft, port: 28004, targetPort: raft}
---
# Leads to the ready pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "meta.fullname" . }}-client
  labels: {{- include "meta.labels" . | nindent 4 }}
spec:
  selector: {{- include "meta.selector" . | nindent 4 }}
  ports:
    - {name: grpc, port: 9191, targetPort: grpc}
    - {name: admin, port: 28002, targetPort: admin}
