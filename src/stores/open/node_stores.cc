#include "stores/open/node_stores.h"

#include <algorithm>
#include <utility>

#include "backup/import/import.h"
#include "common/check.h"
#include "common/remedy_action.h"
#include "common/result.h"
#include "io/files.h"
#include "io/snapshot_id.h"
#include "sm/read.h"
#include "stores/directory/reserve.h"
#include "stores/directory/snapshot_mark.h"
#include "stores/open/offline_stores.h"
#include "stores/open/outline.h"
#include "stores/open/saved_data.h"
#include "stores/open/verdict.h"

namespace metasrv::stores {

using lifecycle::OpenPlan;

Opened<std::unique_ptr<NodeStores>> NodeStores::Open(const Backend& backend, NodeStoresOptions options,
                                                     io::EventLoop& loop) {
  auto stores = std::make_unique<NodeStores>(backend);
  stores->messages_ = options.messages;
  stores->raft_dir_ = options.raft_dir;
  RETURN_IF_ERROR(stores->OpenDirectory(options));
  RETURN_IF_ERROR(stores->FollowPlan(options, loop));
  CHECK(stores->log_ && stores->state_);
  KeepReserve(stores->files_, stores->directory_->paths().meta);
  stores->worker_ = backend.workers.Start("snapshot-mark");
  return stores;
}

// The log closes first, because the state's final flush waits for the log's last writes. Background jobs use both
// stores, so they must end before that.
NodeStores::~NodeStores() {
  if (worker_) worker_->WaitForJobs(0);
  log_.reset();
}

io::Result<void> NodeStores::OpenDirectory(const NodeStoresOptions& options) {
  ASSIGN_OR_RETURN(directory_, DataDir::Open(backend_.files, options.raft_dir, DataDir::Missing::kCreate));
  RETURN_IF_ERROR(files_.Pin(options.raft_dir));
  if (ReleaseReserve(backend_.files, directory_->paths().meta)) {
    messages_.warn("disk of raft_dir full: the reserve was given up for this start; add space");
  }
  if (directory_->is_upstream() && options.on_takeover) options.on_takeover(true);
  RETURN_IF_ERROR(directory_->SyncFound());
  if (directory_->is_upstream()) return {};
  RETURN_IF_ERROR(WarnOfNumberedUpstreamFiles(*directory_, messages_));
  return PinFolders();
}

io::Result<void> NodeStores::PinFolders() {
  const DataPaths& paths = directory_->paths();
  for (const std::string& path : {paths.meta, paths.log, paths.snapshot}) RETURN_IF_ERROR(files_.Pin(path));
  return {};
}

Opened<void> NodeStores::FollowPlan(const NodeStoresOptions& options, io::EventLoop& loop) {
  const DataPaths& paths = directory_->paths();
  const RepairRecord default_record{
      .node = options.id, .cluster = {}, .voters = options.join, .corrupt_copy = {}, .repaired_at = {}};
  std::optional<std::string> open_error;
  bool has_note = false;
  while (!state_) {
    ASSIGN_OR_RETURN(const Inspection found, Inspect(backend_, *directory_, default_record, open_error, loop));
    const OpenPlan plan = lifecycle::PlanOpen(found.facts);
    record_ = found.record;
    verdict_ = found.verdict;
    corruption_ = lifecycle::CorruptionOf(plan, found.facts);
    corruption_text_ = found.corruption;
    has_note = found.facts.has_noted_corruption;
    switch (plan) {
      case OpenPlan::kConvert: RETURN_IF_ERROR(Convert(options)); break;
      case OpenPlan::kAdoptFetchedState: RETURN_IF_ERROR(AdoptFetchedState()); break;
      case OpenPlan::kOpen: {
        RETURN_IF_ERROR(io::RemoveTree(files_, paths.fetched));
        const io::Result<void> opened = OpenStores(paths, options, loop);
        if (opened) break;
        if (opened.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(opened.error());
        open_error = opened.error().detail;
        log_.reset();
        break;
      }
      case OpenPlan::kRefetchState: RETURN_IF_ERROR(OpenWithOutline(found.outline.value(), options, loop)); break;
      case OpenPlan::kRefill: RETURN_IF_ERROR(OpenEmpty(options, loop)); break;
      case OpenPlan::kRefuseLastCopy:
      case OpenPlan::kRefuseRepeatedCorruption:
      case OpenPlan::kRefuseUnreplaceable: return std::unexpected(Refusal(plan, found.facts));
    }
  }
  // A corruption note applies to only one start. So if the repair does not complete, the next start tries the original
  // files again.
  return has_note ? files_.Remove(io::JoinPath(paths.meta, kCorruptionMarkerName)) : io::Result<void>();
}

io::Result<void> NodeStores::Convert(const NodeStoresOptions& options) {
  auto converted = ConvertUpstreamData(backend_, *directory_, options.id, messages_);
  if (!converted && converted.error().kind == io::ErrorKind::kCorrupt) {
    converted.error().detail +=
        "; move the directory away, then let the node join its cluster again or restore a backup";
  }
  RETURN_IF_ERROR(converted);
  is_converted_ = true;
  if (options.on_takeover) options.on_takeover(false);
  return PinFolders();
}

// The repair is counted before the swap, and only once, however often a crash interrupts the swap.
io::Result<void> NodeStores::AdoptFetchedState() {
  if (!record_.is_fetch_counted) {
    record_.is_fetch_counted = true;
    record_.CountRepair(backend_.clock.WallNow());
    RETURN_IF_ERROR(WriteRepairRecord(files_, directory_->paths().meta, record_));
  }
  return directory_->swap().Commit(DataSwap::Scope::kState);
}

OpenError NodeStores::Refusal(OpenPlan plan, const lifecycle::DirectoryFacts& facts) const {
  using enum Remedy::Action;
  const io::Error corruption{io::ErrorKind::kCorrupt, corruption_text_};
  if (plan == OpenPlan::kRefuseLastCopy) return {corruption, {kSalvage}};
  if (plan == OpenPlan::kRefuseRepeatedCorruption)
    return {corruption, {.action = kReplaceDiskAndJoin, .count = facts.recent_repairs}};
  const std::string cause = corruption_text_ + "; a link or a mount point in " + directory_->paths().meta +
                            " keeps the node from setting the data aside";
  return {{io::ErrorKind::kCorrupt, cause}, {kMoveContentsAndJoin}};
}

io::Result<void> NodeStores::OpenLog(const DataPaths& paths, const RecoveryOptions& recovery,
                                     const NodeStoresOptions& options, io::EventLoop& loop) {
  // An earlier attempt to open the log may have ended with a failed write.
  log_barrier_ = {};
  ASSIGN_OR_RETURN(log_,
                   backend_.OpenLog(paths, LogUse::kWrite, loop, recovery, options.on_single_append, &log_barrier_));
  return {};
}

// The state is first opened read-only, because opening it for writing would delete the tables that a truncated MANIFEST
// no longer lists.
io::Result<void> NodeStores::OpenStores(const DataPaths& paths, const NodeStoresOptions& options, io::EventLoop& loop) {
  ASSIGN_OR_RETURN(const auto applied, SavedData::LastApplied(backend_, paths));
  RETURN_IF_ERROR(OpenLog(paths, {applied}, options, loop));
  ASSIGN_OR_RETURN(const auto log, log_->Visit(nullptr));
  if (std::string lost = backup::WhatIsLost(log.purged, applied); !lost.empty()) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, std::move(lost)});
  }
  const StateOptions state{.on_durable = options.on_durable, .log_barrier = &log_barrier_};
  ASSIGN_OR_RETURN(state_, backend_.OpenState(paths, state, loop));
  return {};
}

io::Result<void> NodeStores::OpenWithOutline(const Outline& outline, const NodeStoresOptions& options,
                                             io::EventLoop& loop) {
  const DataPaths& paths = directory_->paths();
  RETURN_IF_ERROR(OpenLog(paths, {}, options, loop));
  ASSIGN_OR_RETURN(const auto log, log_->Visit(nullptr));
  ASSIGN_OR_RETURN(const Outline newest, WithSalvagedLastApplied(backend_, paths, *log_, outline));
  RETURN_IF_ERROR(directory_->swap().Begin(DataSwap::Scope::kState));
  ASSIGN_OR_RETURN(const auto outlined, CreateOutlinedState(backend_, paths, newest, log.purged, corruption_text_));
  ASSIGN_OR_RETURN(state_, backend_.OpenState(outlined, {.log_barrier = &log_barrier_}, loop));
  WarnOfRepair("keeps its log and its vote, and fetches the leader's state");
  return {};
}

io::Result<void> NodeStores::OpenEmpty(const NodeStoresOptions& options, io::EventLoop& loop) {
  CHECK(!record_.voters.empty());  // the last copy of the data is never replaced
  ASSIGN_OR_RETURN(empty_, directory_->BeginImport());
  RETURN_IF_ERROR(OpenStores(empty_->paths(), options, loop));
  WarnOfRepair("refills it once a quorum of the other voters answers");
  return {};
}

void NodeStores::WarnOfRepair(const std::string& action) const {
  messages_.warn("the data directory is corrupt: " + corruption_text_ + ". The node " + action + ". Check the disk");
}

// The voters are written first, because the next start needs them to examine the verdict.
void NodeStores::NoteVerdict(std::string verdict, std::vector<Endpoint> voters,
                             std::move_only_function<void(io::Result<void>)> done) {
  if (!voters.empty()) record_.voters = std::move(voters);
  worker_->Add([this, record = record_, verdict = std::move(verdict), done = std::move(done)]() mutable {
    const std::string& meta = directory_->paths().meta;
    const io::Result<void> recorded = WriteRepairRecord(files_, meta, record);
    done(recorded ? WriteVerdict(files_, meta, verdict) : recorded);
  });
}

void NodeStores::EndVerdict() {
  worker_->Add([this] {
    if (const auto removed = RemoveVerdict(files_, directory_->paths().meta); !removed)
      messages_.warn("the next start examines the verdict again: " + removed.error().detail);
  });
}

io::Repair NodeStores::repair() const {
  const bool lacks_log = corruption_ == io::Corruption::kLog;
  const bool rejoins = lacks_log || record_.is_refilling();
  if (!rejoins && corruption_ == io::Corruption::kNone && verdict_.empty()) return {};
  return {corruption_, rejoins, lacks_log || !record_.corrupt_copy.empty(), record_.cluster, record_.voters, verdict_};
}

std::optional<Remedy> NodeStores::RemedyWithoutVoters() const {
  if (corruption_ != io::Corruption::kNone) return Remedy{Remedy::Action::kStartVotersOrSalvage};
  if (record_.corrupt_copy.empty()) return std::nullopt;
  return Remedy{.action = Remedy::Action::kSalvageSetAside,
                .path = directory_->swap().corrupt_copy(record_.corrupt_copy.front())};
}

void NodeStores::RecordMembership(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool is_member,
                                  const Backend& offline) {
  if (corruption_ != io::Corruption::kNone) return;
  // A refilling node replays earlier memberships, which must not overwrite the record.
  if (record_.is_refilling() && !is_member) return;
  const RepairRecord former = std::exchange(record_, {node, cluster, std::move(voters), {}, record_.repaired_at});
  // Two clusters may use the same entry ids, so epochs are compared only within one cluster.
  const sm::Epochs epochs =
      former.cluster == cluster && !former.corrupt_copy.empty() ? sm::Epochs::Load(*state_) : sm::Epochs();
  auto write = [this, next = record_, former, epochs, offline, outline = OutlineOf(*state_)] {
    const std::string& meta = directory_->paths().meta;
    io::Result<void> done = WriteOutline(files_, meta, outline);
    for (const std::uint64_t number : former.corrupt_copy) {
      if (done) done = RemoveIfCovered(number, epochs, offline);
    }
    if (done && next != former) done = WriteRepairRecord(files_, meta, next);
    if (!done) messages_.warn("the record for repairs is out of date until the next start: " + done.error().detail);
  };
  log_barrier_.AfterIssued([this, write = std::move(write)]() mutable { worker_->Add(std::move(write)); });
}

io::Result<void> NodeStores::RemoveIfCovered(std::uint64_t number, const sm::Epochs& epochs, const Backend& offline) {
  const std::string path = directory_->swap().corrupt_copy(number);
  ASSIGN_OR_RETURN(const bool exists, io::Exists(files_, path));
  const auto is_covered = exists ? IsCoveredBy(epochs, offline, path) : true;
  if (is_covered.value_or(false)) return directory_->swap().RemoveCorruptCopy(number);
  messages_.warn("the corrupt data in " + path + " is kept, because " +
                 (is_covered ? "it may have entries that the cluster lacks" : is_covered.error().detail) +
                 ". Save them with `" + SalvageCommand(path) + "` if you need them, and delete the folder");
  return {};
}

void NodeStores::MarkSnapshot(std::string id) {
  if (corruption_ != io::Corruption::kNone) return;
  worker_->Add([this, id = std::move(id)] {
    if (const auto marked = stores::MarkSnapshot(directory_->files(), directory_->paths().snapshot, id); !marked) {
      messages_.warn("the snapshot " + id + " is complete, but has no name: " + marked.error().detail);
    }
  });
}

void NodeStores::CheckFiles(std::move_only_function<void(io::Result<void>)> done) {
  worker_->Add([this, done = std::move(done)]() mutable {
    const io::Result<void> log = log_->CheckFiles();
    done(log ? state_->CheckFiles(backend_.files) : log);
  });
}

io::Result<NewContent*> NodeStores::BeginReplacement(const Backend& backend) {
  DropReplacement();
  ASSIGN_OR_RETURN(replacement_, NewContent::Begin(backend, *directory_));
  return replacement_.get();
}

io::Result<void> NodeStores::SealReplacement() {
  CHECK(replacement_);
  ASSIGN_OR_RETURN(OfflineStores* const stores, replacement_->Sync());
  return replacement_->Seal(io::SnapshotId(sm::ReadLastApplied(stores->state()), backend_.clock.WallNow()));
}

io::Result<void> NodeStores::Discard(NodeId node, const Endpoint& member) {
  return SealEmpty({.node = node, .cluster = {}, .voters = {}, .corrupt_copy = {}, .repaired_at = {}, .rejoins = true},
                   member);
}

// The corruption note in the old directory keeps the swap from deleting that directory.
io::Result<void> NodeStores::SetAside(const Endpoint& member) {
  CHECK(corruption_ != io::Corruption::kNone);
  RepairRecord record = record_;
  ASSIGN_OR_RETURN(const auto number, directory_->swap().NextCorruptCopyNumber());
  record.corrupt_copy.push_back(number);
  record.CountRepair(backend_.clock.WallNow());
  RETURN_IF_ERROR(
      io::ReplaceFile(files_, io::JoinPath(directory_->paths().meta, kCorruptionMarkerName), corruption_text_));
  RETURN_IF_ERROR(SealEmpty(std::move(record), member));
  messages_.warn("the node keeps its corrupt data in " + directory_->swap().corrupt_copy(number) +
                 " until it votes again");
  return {};
}

io::Result<void> NodeStores::SealEmpty(RepairRecord record, const Endpoint& member) {
  DropReplacement();
  if (!empty_) {
    ASSIGN_OR_RETURN(empty_, directory_->BeginImport());
  }
  if (std::ranges::count(record.voters, member) == 0) record.voters.push_back(member);
  RETURN_IF_ERROR(WriteRepairRecord(files_, empty_->paths().meta, record));
  return empty_->Seal();
}

}  // namespace metasrv::stores
