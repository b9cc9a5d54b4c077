// The last phase of a run: what the archive must reach with a healthy bucket.
#include <algorithm>

#include "sim/world/experiment.h"

namespace metasrv::sim {
namespace {

constexpr Duration kArchivePatience = Duration::Seconds(120);

Duration UploadInterval(const RunOptions& options) { return ArchiverOptionsOf(options).upload_interval; }

}  // namespace

void Experiment::AwaitRestorable() {
  ArchiveCheck& check = cluster_.archive().check();
  const Instant began = world_.now();
  for (Duration period; !Over(); RunFor(UploadInterval(options_))) {
    const auto leader = cluster_.Leader();
    const archive::ArchiveStatus status = leader ? cluster_.ArchiveStatusOf(*leader) : archive::ArchiveStatus();
    if (status.history && check.expects_damage()) period = std::max(period, check.CheckPeriod(*status.history));
    if (status.is_writer && status.restorable) {
      const LogIndex claim = status.restorable->index;
      const std::optional<LogIndex> end = check.damage().RestorableEnd(status.history.value());
      const bool is_true = end >= claim;
      if (!is_true && world_.now() >= began + period)
        return verdict_.Broken(kClaimIsRestorable,
                               Name(*leader) + " vouches for entry " + std::to_string(claim.value()));
      if (is_true && claim >= check.LastWrite(status.history->cluster) && status.lag == Duration() &&
          status.error.empty())
        return check.RestoreDespiteDamage(*status.history, *end);
    }
    if (world_.now() > began + period + kArchivePatience)
      return verdict_.NotLive(kArchiveCatchesUp, "no leader vouches for the last write: " + status.error);
  }
}

void Experiment::CheckArchive() {
  if (Over() || options_.archive == 0) return;
  ArchiveCheck& check = cluster_.archive().check();
  AwaitEarlyDeletionFindings();
  AwaitRestorable();
  if (Over()) return;
  if (check.expects_damage()) {
    world_.Note("in the bucket, " + check.damage().Strike(cluster_.ArchiveStatusOf(cluster_.Leader().value()).history));
    AwaitRestorable();
    return probes_.Hit(Probe::k_archive_repaired);
  }
  AwaitArchive(kArchiveCatchesUp, [&](NodeId leader) { return check.WhatIsMissing(cluster_.Find(leader)->cluster()); });
  if (Over()) return;
  probes_.Hit(Probe::k_archive_caught_up);
  check.RestoreDrawnPoints();
  AwaitArchive(kLostWritesAreReported,
               [&](NodeId leader) { return check.WhatIsUntold(cluster_.ArchiveStatusOf(leader)); });
  AwaitExpiry();
}

void Experiment::AwaitEarlyDeletionFindings() {
  const auto is_silent = [this](const std::pair<const NodeId, io::Actor>& deleter) {
    const auto tells = [](const auto& warning) { return warning.text.contains("deleted early"); };
    return world_.Alive(deleter.second) && cluster_.Running(deleter.first) &&
           std::ranges::none_of(cluster_.ArchiveReportOf(deleter.first).warnings, tells);
  };
  const auto& deleters = cluster_.archive().check().early_deleters();
  for (const Instant give_up = world_.now() + kArchivePatience; !Over(); RunFor(UploadInterval(options_))) {
    const auto silent = std::ranges::find_if(deleters, is_silent);
    if (silent == deleters.end()) return;
    if (world_.now() >= give_up) return verdict_.Broken(kEarlyDeletionIsReported, Name(silent->first));
  }
}

void Experiment::AwaitExpiry() {
  std::optional<std::string> awaited;
  AwaitArchive(kRetentionDeletes, [&](NodeId leader) {
    const auto history = cluster_.ArchiveStatusOf(leader).history;
    if (!history) return std::string("the leader has no history");
    const auto expired =
        cluster_.archive().check().FindExpiredFull(*history, cluster_.machine(leader).clock().WallNow());
    if (!awaited) awaited = expired;
    return expired && expired == awaited ? *expired + " stays" : "";
  });
  probes_.Hit(Probe::k_archive_expiry_awaited, awaited ? 1 : 0);
}

void Experiment::AwaitArchive(const Property& property, const std::function<std::string(NodeId leader)>& complaint) {
  for (const Instant give_up = world_.now() + kArchivePatience; !Over(); RunFor(UploadInterval(options_))) {
    const auto leader = cluster_.Leader();
    const std::string missing = leader ? complaint(*leader) : "there is no leader";
    if (missing.empty()) return;
    if (world_.now() >= give_up) return verdict_.NotLive(property, missing);
  }
}

}  // namespace metasrv::sim
