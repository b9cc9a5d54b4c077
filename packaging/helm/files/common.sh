# The beginning of both scripts. They may use only bash, coreutils and the two programs.
set -euo pipefail
trap 'exit 143' TERM # process 1 ignores a signal that has no handler
config=/etc/databend/config/databend-meta.toml
# The node drops the line end of a password file too.
[[ ! -v METACTL_PASSWORD ]] || METACTL_PASSWORD=${METACTL_PASSWORD%$'\n'}

host() { echo "$STATEFUL_SET-$1.$PEER_DOMAIN"; }

# status ID: prints the cluster as that pod sees it, or why the pod does not answer.
status() { timeout 3 databend-metactl status --grpc-api-address "$(host "$1"):9191" 2>&1; }
