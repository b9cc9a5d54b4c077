"""Scripts for `bash -e` in which each packaged program does its main job, with a node that is starting at $ADDRESS or at the default address.

A program that is linked or packed wrongly may still print its version, so every kind of package runs these."""

TOOL = """
    set -o pipefail
    export METACTL_ENDPOINTS=${ADDRESS:-127.0.0.1:9191}
    cd "$(mktemp -d)"
    databend-metactl wait-ready
    databend-metactl kv put table orders
    databend-metactl export --db backup.jsonl.zst
    databend-metactl restore --from backup.jsonl.zst --raft-dir 1=restored --initial-cluster 1=localhost:28004
    databend-metactl export --raft-dir restored | grep '"table"'
    echo 'print(metactl.new_grpc_client(os.getenv("METACTL_ENDPOINTS")):get("table").seq)' | databend-metactl lua
"""

BENCHMARK = """
    databend-metabench --grpc-api-address "${ADDRESS:-127.0.0.1:9191}" --client 2 --number 5 | grep 'success=10 '
"""
