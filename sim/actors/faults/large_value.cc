#include <algorithm>
#include <string>

#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/backups.h"

namespace metasrv::sim {
namespace {

// Larger than the thresholds at which a reply is encoded off the loop, an import flushes a batch, and an export ends a
// chunk.
constexpr std::size_t kLargeValueBytes = 1'200'000;
constexpr const char* kLargeKey = "large";

class LargeValue final : public Fault {
 public:
  LargeValue(const FaultKind& kind, const FaultContext& context)
      : Fault(kind, context),
        workload_(context.workload),
        backups_(world_, options_, cluster_, checkers_, context.verdict, context.probes) {}

  // Strikes once per run, at the leader, and only if a snapshot with the value can be sent in reasonable time.
  void Strike() override {
    const std::optional<NodeId> leader = truth_.Leader();
    const bool are_snapshots_slow =
        options_.snapshot_chunk_bytes < kLargeValueBytes / 2 || options_.snapshot_rate_bytes != 0;
    if (has_struck_ || are_snapshots_slow || !leader || !cluster_.Ready(*leader)) return;
    const NodeId node = *leader;
    has_struck_ = true;
    tools_.Hit();
    meta::TxnOp put;
    put.mutable_put()->set_key(kLargeKey);
    Prng prng(tools_.Draw("value", 0, UINT32_MAX));
    put.mutable_put()->set_value(RandomBytes(prng, kLargeValueBytes));
    Run(node, put, [this, node] { backups_.Take(node, [this, node](const auto& /*lines*/) { Delete(node); }); });
  }

 private:
  void Delete(NodeId node) {
    meta::TxnOp remove;
    remove.mutable_delete_()->set_key(kLargeKey);
    tools_.Later(Duration(), [this, node, remove] { Run(node, remove, [] {}); });
  }
  void Run(NodeId node, const meta::TxnOp& operation, std::function<void()> done) {
    if (cluster_.Running(node)) workload_.TransactOnce(node, operation, std::move(done));
  }

  Workload& workload_;
  BackupClient backups_;
  bool has_struck_ = false;
};

// Restores production's buffer sizes, and makes full backups rare, because each would compress the value again.
void PrepareForLargeValue(OptionDraws& /*draw*/, RunOptions& o) {
  const RunOptions usual;
  o.api_value_bytes = kLargeValueBytes;
  o.api_piece_bytes = o.peer_piece_bytes = usual.api_piece_bytes;
  o.api_buffer_bytes = o.peer_buffer_bytes = usual.api_buffer_bytes;
  o.api_window_bytes = o.peer_window_bytes = o.api_memory_bytes = 0;
  o.snapshot_chunk_bytes = 1 << 20;
  o.archive_full_ms = std::max(o.archive_full_ms, o.fault_ms);
  o.archive_retention_ms = std::max(o.archive_retention_ms, o.archive_full_ms);
}

}  // namespace

extern const FaultKind k_large_value = {
    .name = "large_value",
    .group = FaultGroup::kOperators,
    .line = "a client writes a value of more than a megabyte, which is backed up and deleted again",
    .options = {EveryMs("large_value_every_ms", 15'000, 100, 500)},
    .prepare = PrepareForLargeValue,
    .make = Make<LargeValue>,
};

}  // namespace metasrv::sim
