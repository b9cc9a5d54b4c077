#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

class BucketSpoil final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    // That run begins with the archive alone, and nothing can repair it.
    if (options_.if_empty != 0 || options_.archive == 0) return;
    cluster_.archive().check().ExpectCorruption();
    cluster_.archive().check().SetUploadCorruption([this] {
      const bool spoils = tools_.Chance("chance", NodeId(), tools_.Rate());
      if (spoils) tools_.Hit();
      return spoils;
    });
  }
  void End() override { cluster_.archive().check().SetUploadCorruption({}); }
};

// Merges and a full bucket delete objects on the strength of newer ones.
void Prepare(OptionDraws& draw, RunOptions& options) {
  options.archive = 1;
  if (draw.Chance("bucket_spoil.full", 500'000)) options.faults.Set("bucket_full_every_ms", 1000);
}

}  // namespace

extern const FaultKind k_bucket_spoil = {
    .name = "bucket_spoil",
    .group = FaultGroup::kOnState,
    .line = "the archive's storage acknowledges an upload, and stores it corrupt",
    .options = {AtEach("bucket_spoil_ppm", 30'000, 100'000, 400'000)},
    .prepare = Prepare,
    .make = Make<BucketSpoil>,
};

}  // namespace metasrv::sim
