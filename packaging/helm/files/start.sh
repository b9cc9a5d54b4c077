# Starts the node of this pod. Its id is the pod's ordinal.
id=${POD_NAME##*-}
replicas=$(</etc/databend/config/replicas)
if ((id >= replicas)); then
  echo "Error: $POD_NAME is beyond replicaCount=$replicas; scale with helm upgrade, not with kubectl scale" >&2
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
exec databend-meta --config-file $config --id "$id" --raft-advertise-host "$(host "$id")" \
  --grpc-api-advertise-host "$(host "$id")" "${mode[@]}"
