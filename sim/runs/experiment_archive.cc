// The archive phase of a run: checks what the archive must achieve once the bucket is healthy.
#include <algorithm>

#include "sim/runs/experiment.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawKind kFailedRepair("archive.failed_repair");

Duration UploadInterval(const RunOptions& options) { return ArchiverOptionsOf(options).upload_interval; }

}  // namespace

void Experiment::AwaitRestorable() {
  ArchiveCheck& check = checkers_.archive();
  const auto missing = [&]() -> std::string {
    const auto leader = truth_.Leader();
    const archive::ArchiveStatus status = leader ? cluster_.ArchiveStatusOf(*leader) : archive::ArchiveStatus();
    if (!status.is_writer || !status.restorable) return "no leader vouches for any entry";
    const LogIndex claim = status.restorable->index;
    const std::optional<LogIndex> end = check.corrupter().RestorableEnd(status.history.value());
    if (end < claim) {
      const std::string text = Name(*leader) + " vouches for entry " + std::to_string(claim.value());
      if (!check.expects_corruption()) verdict_.Broken(kClaimIsRestorable, text);
      return text + ", which cannot be restored";
    }
    if (claim < check.LastWrite(status.history->cluster) || status.lag != Duration() || !status.error.empty())
      return "no leader vouches for the last write: " + status.error;
    check.RestoreDespiteCorruption(*status.history, *end);
    check.CheckNoFalseLossReport(*status.history);
    return "";
  };
  // The leader's calls to the bucket count as progress. It finds corruption by rereading the archive, in steps that are
  // up to one listing interval apart.
  const auto reads = [&] {
    const auto leader = truth_.Leader();
    return leader && check.expects_corruption() ? cluster_.archive().bucket().call_count(*leader) : 0;
  };
  RunUntilGoal({kArchiveCatchesUp, missing, UploadInterval(options_), reads});
}

// The second loss may precede the first in the log. The bucket may refuse uploads while the leader repairs either.
void Experiment::CheckArchiveRepairs() {
  io::SimBucket& bucket = cluster_.archive().bucket();
  for (int loss = 0; loss < 2 && !IsOver(); ++loss) {
    const auto history = cluster_.ArchiveStatusOf(truth_.Leader().value()).history;
    world_.Note("in the bucket, " + checkers_.archive().corrupter().Strike(history));
    if (world_.draws().Between(kFailedRepair, 0, 0, 2) == 0) {
      world_.Note("the bucket refuses uploads");
      probes_.Hit(Probe::k_archive_repair_failed);
      bucket.SetSpace({.capacity = 0});
      RunFor(Millis(options_.archive_survey_ms + 2 * options_.archive_upload_ms));
      bucket.SetSpace({});
    }
    AwaitRestorable();
    probes_.Hit(Probe::k_archive_repaired);
  }
}

void Experiment::CheckArchive() {
  if (IsOver() || options_.archive == 0) return;
  ArchiveCheck& check = checkers_.archive();
  AwaitEarlyDeletionFindings();
  AwaitRestorable();
  if (IsOver()) return;
  if (check.expects_corruption()) return CheckArchiveRepairs();
  AwaitArchive(kArchiveCatchesUp, [&](NodeId leader) { return check.WhatIsMissing(cluster_.Find(leader)->cluster()); });
  if (IsOver()) return;
  probes_.Hit(Probe::k_archive_caught_up);
  check.RestoreDrawnPoints();
  AwaitArchive(kLostWritesAreReported,
               [&](NodeId leader) { return check.WhatIsUnreported(cluster_.ArchiveStatusOf(leader)); });
  AwaitExpiry();
  if (options_.if_empty != 0 && !IsOver()) DeliverLateWrite();
}

// Simulates a cluster that has restored itself from a lagging replica of the bucket: a later log object of the lost
// cluster appears. The leader must report it. The object is empty, because only its name matters.
void Experiment::DeliverLateWrite() {
  io::SimBucket& bucket = cluster_.archive().bucket();
  const archive::Catalog catalog = archive::ReadCatalog(*bucket.Connect()).value();
  const auto leader = truth_.Leader();
  const auto origin = leader ? catalog.origins.find(cluster_.Find(*leader)->cluster()) : catalog.origins.end();
  if (origin == catalog.origins.end() || !origin->second.parent) return;
  const auto is_source = [&parent = *origin->second.parent](const archive::History& history) {
    return history.id.cluster == parent.cluster && history.id.tag == parent.history;
  };
  const auto source = std::ranges::find_if(catalog.histories, is_source);
  if (source == catalog.histories.end()) return;
  archive::LogObject late;
  late.history = source->id;
  late.last = NewestPoint(*source);
  late.first = late.last.index = late.last.index.Next();
  ++late.last.seq;
  world_.Note("a write of the lost cluster arrives in the bucket");
  probes_.Hit(Probe::k_archive_write_came_late);
  io::SimBucket::Objects objects = bucket.objects();
  objects[NameOf(late)] = {};
  bucket.Load(std::move(objects));
  AwaitArchive(kLostWritesAreReported, [&](NodeId writer) {
    return cluster_.ArchiveStatusOf(writer).shortfalls.left_behind ? "" : "the leader does not name " + NameOf(late);
  });
}

void Experiment::AwaitEarlyDeletionFindings() {
  const auto is_silent = [this](const std::pair<const NodeId, io::Actor>& deleter) {
    const auto tells = [](const auto& warning) { return warning.text.contains("deleted early"); };
    return world_.Alive(deleter.second) && cluster_.Running(deleter.first) &&
           std::ranges::none_of(cluster_.ArchiveReportOf(deleter.first).warnings, tells);
  };
  const auto& deleters = checkers_.archive().early_deleters();
  const auto missing = [&] {
    const auto silent = std::ranges::find_if(deleters, is_silent);
    return silent == deleters.end() ? "" : Name(silent->first) + " shows no finding";
  };
  RunUntilGoal({kEarlyDeletionIsReported, missing, UploadInterval(options_)});
}

void Experiment::AwaitExpiry() {
  std::optional<std::string> awaited;
  AwaitArchive(kRetentionDeletes, [&](NodeId leader) {
    const auto history = cluster_.ArchiveStatusOf(leader).history;
    if (!history) return std::string("the leader has no history");
    const auto expired = checkers_.archive().FindExpiredFull(*history, cluster_.machine(leader).clock().WallNow());
    if (!awaited) awaited = expired;
    return expired && expired == awaited ? *expired + " stays" : "";
  });
  probes_.Hit(Probe::k_archive_expiry_awaited, awaited ? 1 : 0);
}

void Experiment::AwaitArchive(const Property& property, const std::function<std::string(NodeId leader)>& complaint) {
  const auto missing = [&] {
    const auto leader = truth_.Leader();
    return leader ? complaint(*leader) : "there is no leader";
  };
  RunUntilGoal({property, missing, UploadInterval(options_)});
}

}  // namespace metasrv::sim
