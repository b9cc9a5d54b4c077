# Starts the node of this pod, whose id is the pod's ordinal.
set -euo pipefail

host() { echo "$STATEFUL_SET-$1.$STATEFUL_SET.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN"; }

id=${POD_NAME##*-}
replicas=$(</etc/databend/size/replicas)
if ((id >= replicas)); then
  echo "Error: $POD_NAME is beyond replicaCount=$replicas; change that value instead of using kubectl scale" >&2
  exit 1
fi

mode=(--join)
for ((peer = 0; peer < replicas; peer++)); do
  ((peer == id)) || mode+=("$(host $peer):28004")
done
((id > 0)) || mode+=(--bootstrap-if-empty)
((replicas > 1)) || mode=(--single)
# The variables of the value `env` outrank the chart's own choices.
exec databend-meta --config-file "${METASRV_CONFIG_FILE:-/etc/databend/config/databend-meta.toml}" --id "$id" \
  --raft-advertise-host "${KVSRV_ADVERTISE_HOST:-$(host "$id")}" \
  --grpc-api-advertise-host "${METASRV_GRPC_API_ADVERTISE_HOST:-$(host "$id")}" "${mode[@]}"
