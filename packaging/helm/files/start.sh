# Starts the node of this pod, whose id is the pod's ordinal. It may use only bash, coreutils and the two programs.
set -euo pipefail
trap 'exit 143' TERM # process 1 ignores a signal that has no handler
# The node drops the line end of a password file too.
[[ ! -v METACTL_PASSWORD ]] || METACTL_PASSWORD=${METACTL_PASSWORD%$'\n'}

host() { echo "$STATEFUL_SET-$1.$STATEFUL_SET.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN"; }

# status ID: prints the cluster as that pod sees it, or why the pod does not answer.
status() { timeout 3 databend-metactl status --grpc-api-address "$(host "$1"):9191" 2>&1; }

id=${POD_NAME##*-}
replicas=$(</etc/databend/size/replicas)
if ((id >= replicas)); then
  echo "Error: $POD_NAME is beyond replicaCount=$replicas; change that value instead of using kubectl scale" >&2
  exit 1
fi

# Only pod 0 bootstraps, and only if every other pod answers that it has no data.
# Silence proves nothing: after the loss of its volume, pod 0 would serve an empty second cluster.
is_new_cluster() {
  local peer answer silent
  while true; do
    silent=
    for ((peer = 1; peer < replicas; peer++)); do
      if ! answer=$(status $peer); then
        silent+=" $(host $peer) (${answer:-timeout})"
        [[ ! -d $KVSRV_RAFT_DIR/df_meta ]] || return 1
      elif [[ $answer != *$'\nCurrentTerm: 0\n'* || $answer == *$'\nVoters:'* ]]; then
        return 1
      fi
    done
    [[ $silent ]] || return 0
    echo "The volume is empty. Waiting to learn whether a cluster exists; no answer from$silent" >&2
    sleep 1
  done
}

if ((id == 0)) && is_new_cluster; then
  mode=(--single)
else
  mode=(--join)
  for ((peer = 0; peer < replicas; peer++)); do
    ((peer == id)) || mode+=("$(host $peer):28004")
  done
fi
exec databend-meta --config-file /etc/databend/config/databend-meta.toml --id "$id" \
  --raft-advertise-host "$(host "$id")" --grpc-api-advertise-host "$(host "$id")" "${mode[@]}"
