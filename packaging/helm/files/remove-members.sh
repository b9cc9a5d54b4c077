# Removes the members whose id is REPLICAS or higher, while their pods still run and count for the quorum.
remaining=()
for ((peer = 0; peer < REPLICAS; peer++)); do remaining+=("$(host $peer):28004"); done

# Prints the status of the first remaining pod that knows a leader.
cluster_status() {
  local peer answer
  for ((peer = 0; peer < REPLICAS; peer++)); do
    if ! answer=$(status $peer); then
      echo "$(host $peer) does not answer: ${answer:-timeout}" >&2
    elif [[ $answer != *$'\nLeader: '* ]]; then
      echo "$(host $peer) knows no leader" >&2
    else
      echo "$answer"
      return
    fi
  done
  return 1
}

# connect ID: succeeds if that pod's node runs, and otherwise prints why not.
connect() { LC_ALL=C timeout 3 bash -c ": </dev/tcp/$(host "$1")/28004" 2>&1; }

# next_to_leave STATUS: prints the id of a surplus member, if there is one.
# Members that are down leave first: the quorum may need those that run until then.
next_to_leave() {
  local line id=
  while read -r line; do
    if [[ $line =~ ^-\ id=([0-9]+) ]] && ((BASH_REMATCH[1] >= REPLICAS)); then
      id=${BASH_REMATCH[1]}
      connect "$id" >/dev/null || break
    fi
  done <<<"$1"
  echo "$id"
}

# Only a name that does not exist proves that a pod is gone; a timeout does not.
has_surplus_pod() {
  local peer
  for ((peer = REPLICAS; peer < 5; peer++)); do
    [[ $(connect $peer) == *"Name or service not known"* ]] || return 0
  done
  return 1
}

# remove ID STATUS: one attempt. A leader cannot leave, so it first transfers leadership to a remaining pod.
remove() {
  if [[ $2 == *$'\n'"Leader: id=$1 "* ]]; then
    timeout 10 databend-metactl transfer-leader --admin-api-address "$ADMIN_SCHEME://$(host "$1"):28002" --to $((RANDOM % REPLICAS))
  else
    databend-meta --config-file $config --leave-id "$1" --leave-via "${remaining[@]}"
  fi
}

while ((SECONDS < 180)); do
  if cluster=$(cluster_status); then
    id=$(next_to_leave "$cluster")
    [[ $id ]] || { echo "No member has an id of $REPLICAS or higher." && exit 0; }
    remove "$id" "$cluster" || echo "Node $id is still a member; retrying." >&2
  elif ! has_surplus_pod; then
    # An upgrade that repairs a cluster, or changes its credentials, must not wait for a leader.
    echo "Found no leader, and no pod beyond replicaCount=$REPLICAS: removed no member."
    exit 0
  fi
  sleep 0.5
done
echo "Error: cannot shrink to $REPLICAS members. Make all pods ready, and change no other value together with replicaCount." >&2
exit 1
