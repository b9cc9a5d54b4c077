#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class UploadCorruptionFault final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    // A run with `if_empty` starts from the archive alone, so nothing could repair a corrupt object.
    if (options_.if_empty != 0 || options_.archive == 0) return;
    checkers_.archive().ExpectCorruption();
    checkers_.archive().SetUploadCorruption([this] {
      const bool spoils = tools_.Chance("chance", NodeId(), tools_.Rate());
      if (spoils) tools_.Hit();
      return spoils;
    });
  }
  void End() override { checkers_.archive().SetUploadCorruption({}); }
};

// Often adds a full bucket. Like a merge, it makes the leader delete old objects and rely on newer ones, which may be
// corrupt.
void PrepareBucketSpoil(OptionDraws& draw, RunOptions& options) {
  options.archive = 1;
  if (draw.Chance("bucket_spoil.full", 500'000)) options.faults.Set("bucket_full_every_ms", 1000);
}

}  // namespace

extern const FaultKind k_bucket_spoil = {
    .name = "bucket_spoil",
    .group = FaultGroup::kTriggered,
    .line = "the archive's storage acknowledges an upload, and stores it corrupt",
    .options = {PpmPerEvent("bucket_spoil_ppm", 30'000, 100'000, 400'000)},
    .prepare = PrepareBucketSpoil,
    .make = Make<UploadCorruptionFault>,
};

}  // namespace metasrv::sim
