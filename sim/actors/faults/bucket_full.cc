#include <array>

#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kSpareBytesMax = 3000;
// Deleted objects free their space at once, late or never.
constexpr std::array kReleaseDelays = {Duration(), Duration(), Duration::Millis(700), Duration::Seconds(3600)};

class BucketFull final : public Fault {
 public:
  using Fault::Fault;

  void Strike() override {
    tools_.Hit();
    bucket().SetSpace({.capacity = bucket().used_bytes() + tools_.Draw("spare", 0, kSpareBytesMax),
                       .is_measurable = tools_.Draw("measurable", 0, 1) == 1,
                       .release_delay = kReleaseDelays[tools_.Draw("release", 0, kReleaseDelays.size() - 1)]});
    tools_.Later(tools_.DrawFaultDuration(), [this] { End(); });
  }
  void End() override { bucket().SetSpace({}); }

 private:
  io::SimBucket& bucket() { return cluster_.archive().bucket(); }
};

}  // namespace

extern const FaultKind k_bucket_full = {
    .name = "bucket_full",
    .group = FaultGroup::kRecurring,
    .line = "the archive's storage is almost full for a while, and may free space late or never",
    .options = {EveryMs("bucket_full_every_ms", 30'000, 500, 3000)},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& options) { options.archive = 1; },
    .make = Make<BucketFull>,
};

}  // namespace metasrv::sim
