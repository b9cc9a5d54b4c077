#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr FaultOption kBucketErrorsRate = {"bucket_errors_ppm", "of the calls, for each kind of error",
                                           SometimesWide(150'000, 5'000, 120'000)};
constexpr FaultOption kBucketErrorsDelay = {"bucket_delay_max_ms", "of a stall, a late effect or a repetition",
                                            Between(50, 5000), 1000};

class BucketErrors final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    tools_.Hit();
    const std::uint32_t ppm = options_.faults.Ppm(kBucketErrorsRate);
    const Duration delay = options_.faults.Millis(kBucketErrorsDelay);
    cluster_.archive().bucket().SetFaults({.stall_ppm = ppm / 2,
                                           .stall_max = delay,
                                           .fail_ppm = ppm,
                                           .lose_answer_ppm = ppm,
                                           .late_ppm = ppm,
                                           .repeat_ppm = ppm,
                                           .delay_max = delay});
  }
  void End() override { cluster_.archive().bucket().SetFaults({}); }
};

}  // namespace

extern const FaultKind k_bucket_errors = {
    .name = "bucket_errors",
    .group = FaultGroup::kInFlight,
    .line = "calls to the archive's bucket fail, stall, lose their answer, take effect late or twice",
    .options = {kBucketErrorsRate, kBucketErrorsDelay},
    .prepare = [](OptionDraws& /*draw*/, RunOptions& options) { options.archive = 1; },
    .make = Make<BucketErrors>,
};

}  // namespace metasrv::sim
