#include "sim/actors/faults/framework/fault.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kHourMs = 3'600'000;

class BucketCorruptionFault final : public Fault {
 public:
  using Fault::Fault;

  void Start() override {
    if (options_.archive == 0 || tools_.ReachesLimit(Limit::kCorruptArchive, options_.if_empty != 0)) return;
    checkers_.archive().ExpectCorruption();
    Fault::Start();
    if (tools_.Draw("lifecycle_rule", 0, 2) != 0) return;
    tools_.Every(tools_.Rate() * 2, [this] {
      const std::string what = corrupter().DeleteOldestBackup(tools_.Draw("with_log", 0, 1) == 0);
      if (what.empty()) return;
      tools_.Hit("oldest_backup_lost");
      world_.Note("in the bucket, " + what);
    });
  }
  void Strike() override {
    const std::string what =
        tools_.Draw("half_copied", 0, 5) == 0 ? corrupter().HideUncopiedObjects() : corrupter().Strike();
    if (what.empty()) return;
    tools_.Hit();
    world_.Note("in the bucket, " + what);
    tools_.Later(tools_.DrawFaultDuration(), [this] { corrupter().Unhide(); });
  }

 private:
  BucketCorrupter& corrupter() { return checkers_.archive().corrupter(); }
};

// Usually makes scheduled full backups rare, because they would hide a missing repair.
void Prepare(OptionDraws& draw, RunOptions& options) {
  options.archive = 1;
  if (draw.Chance("bucket_damage_rare_fulls", 700'000))
    options.archive_full_ms = options.archive_retention_ms = kHourMs;
}

}  // namespace

extern const FaultKind k_bucket_damage = {
    .name = "bucket_damage",
    .group = FaultGroup::kRecurring,
    .line =
        "an object of the archive is deleted, corrupted or hidden, a copy lacks half of them for a while, or a "
        "lifecycle rule deletes the oldest backups",
    .options = {EveryMs("bucket_damage_every_ms", 60'000, 300, 3000)},
    .more_probes = {"oldest_backup_lost"},
    .prepare = Prepare,
    .make = Make<BucketCorruptionFault>,
};

}  // namespace metasrv::sim
