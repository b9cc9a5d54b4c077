#include "sim/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kSpareBytesMax = 3000;

class BucketFull final : public Fault {
 public:
  using Fault::Fault;

  void Strike() override {
    tools_.Hit();
    cluster_.archive().check().ExpectFullBucket();
    bucket().SetCapacity(bucket().used_bytes() + tools_.Draw("spare", 0, kSpareBytesMax));
    tools_.Later(tools_.DrawCut(), [this] { End(); });
  }
  void End() override { bucket().SetCapacity(UINT64_MAX); }

 private:
  io::SimBucket& bucket() { return cluster_.archive().bucket(); }
};

}  // namespace

extern const FaultKind k_bucket_full = {
    .name = "bucket_full",
    .group = FaultGroup::kOverTime,
    .line = "the archive's storage is almost full for a while",
    .options = {EveryMs("bucket_full_every_ms", 30'000, 500, 3000)},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& options) { options.archive = 1; },
    .make = Make<BucketFull>,
};

}  // namespace metasrv::sim
