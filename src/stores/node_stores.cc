#include "stores/node_stores.h"

#include <algorithm>
#include <utility>

#include "backup/import/import.h"
#include "common/check.h"
#include "common/result.h"
#include "io/files.h"
#include "io/real/directory/reserve.h"
#include "io/real/snapshot_mark.h"
#include "io/snapshot_id.h"
#include "sm/read.h"
#include "stores/offline_stores.h"
#include "stores/outline.h"
#include "stores/saved_data.h"

namespace metasrv::stores {
namespace {

constexpr std::string_view kDivergedName = "DIVERGED";
constexpr std::size_t kVerdictBytesMax = 4096;

}  // namespace

Opened<std::unique_ptr<NodeStores>> NodeStores::Open(const Backend& backend, NodeStoresOptions options,
                                                     io::EventLoop& loop) {
  auto stores = std::make_unique<NodeStores>(backend);
  stores->messages_ = options.messages;
  stores->raft_dir_ = options.raft_dir;
  RETURN_IF_ERROR(stores->OpenDirectory(options));
  const io::DataPaths& paths = stores->directory_->paths();
  for (const std::string& path : {paths.meta, paths.log, paths.snapshot}) RETURN_IF_ERROR(stores->files_.Pin(path));
  RETURN_IF_ERROR(stores->RefuseDiverged());
  RETURN_IF_ERROR(stores->OpenOrRepair(options, loop));
  io::KeepReserve(stores->files_, paths.meta);
  stores->marker_ = backend.workers.Start("snapshot-mark");
  return stores;
}

// The log closes first, because the last flush of the state waits for the log's last writes. Jobs of the marker use
// both.
NodeStores::~NodeStores() {
  if (marker_) marker_->WaitForJobs(0);
  log_.reset();
}

io::Result<void> NodeStores::OpenDirectory(const NodeStoresOptions& options) {
  ASSIGN_OR_RETURN(directory_, io::DataDir::Open(backend_.files, options.raft_dir, io::DataDir::Missing::kCreate));
  RETURN_IF_ERROR(files_.Pin(options.raft_dir));
  if (io::ReleaseReserve(backend_.files, directory_->paths().meta)) {
    messages_.warn("disk of raft_dir full: the reserve was given up for this start; add space");
  }
  if (directory_->is_upstream() && options.on_takeover) options.on_takeover(true);
  RETURN_IF_ERROR(directory_->SyncFound());
  if (!directory_->is_upstream()) return WarnOfNumberedUpstreamFiles(*directory_, messages_);
  auto converted = ConvertUpstreamData(backend_, *directory_, options.id, messages_);
  is_converted_ = converted.has_value();
  if (converted && options.on_takeover) options.on_takeover(false);
  if (!converted && converted.error().kind == io::ErrorKind::kCorrupt) {
    converted.error().detail +=
        "; move the directory away, then let the node join its cluster again or restore a backup";
  }
  return converted;
}

io::Result<void> NodeStores::NoteDivergence(const std::string& verdict) {
  return io::ReplaceFile(files_, io::JoinPath(directory_->paths().meta, kDivergedName), verdict);
}

Opened<void> NodeStores::RefuseDiverged() {
  const std::string path = io::JoinPath(directory_->paths().meta, kDivergedName);
  ASSIGN_OR_RETURN(const bool is_diverged, io::Exists(files_, path));
  if (!is_diverged) return {};
  ASSIGN_OR_RETURN(const std::string verdict, io::ReadFile(files_, path, kVerdictBytesMax));
  return std::unexpected(
      OpenError({io::ErrorKind::kIncompatible, verdict + ", and does not start while " + path + " exists"},
                {Remedy::Action::kExportDirectory}));
}

// A note of corruption counts for one start. So a repair that has not ended leaves the next start to try the files
// again.
Opened<void> NodeStores::OpenOrRepair(const NodeStoresOptions& options, io::EventLoop& loop) {
  const io::DataPaths& paths = directory_->paths();
  ASSIGN_OR_RETURN(record_, ReadRepairRecord(files_, paths.meta));
  if (!record_.node)
    record_ = {.node = options.id, .cluster = {}, .voters = options.join, .damaged = {}, .repaired_at = {}};
  ASSIGN_OR_RETURN(const io::DataPaths chosen, WithFetchedState(backend_, paths));
  const bool is_fetched = chosen.state != paths.state;
  if (is_fetched && !std::exchange(record_.is_counted, true)) {
    record_.CountRepair(backend_.clock.WallNow());
    RETURN_IF_ERROR(WriteRepairRecord(files_, paths.meta, record_));
  }
  RETURN_IF_ERROR(is_fetched ? AdoptFetchedState(files_, paths) : io::RemoveTree(files_, paths.fetched));
  ASSIGN_OR_RETURN(const auto noted, ReadCorruption(files_, paths.meta));
  const auto is_corrupt = [](const io::Result<void>& opened) {
    return !opened && opened.error().kind == io::ErrorKind::kCorrupt;
  };
  // The last copy serves as far as it can.
  const bool is_suspect = noted && !record_.voters.empty();
  io::Result<void> opened =
      is_suspect ? std::unexpected(io::Error{io::ErrorKind::kCorrupt, *noted}) : OpenStores(paths, options, loop);
  if (is_corrupt(opened)) {
    corruption_text_ = opened.error().detail;
    if (const auto remedy = RefuseRepair(record_, backend_.clock.WallNow()))
      return std::unexpected(OpenError(opened.error(), *remedy));
    corruption_ = is_suspect ? io::Corruption::kSuspectState : io::Corruption::kState;
    opened = OpenWithOutline(options, loop);
  }
  if (is_corrupt(opened)) corruption_ = io::Corruption::kLog;
  RETURN_IF_ERROR(is_corrupt(opened) ? OpenEmpty(options, loop) : Opened<void>(opened));
  CHECK(log_ && state_);
  CHECK_EQ(empty_ != nullptr, corruption_ == io::Corruption::kLog);
  if (corruption_ != io::Corruption::kNone) {
    messages_.warn("the data directory is corrupt: " + corruption_text_ +
                   (corruption_ == io::Corruption::kLog
                        ? ". The node refills it once a quorum of the other voters answers"
                        : ". The node keeps its log and its vote, and fetches the leader's state") +
                   ". Check the disk");
  }
  return noted ? files_.Remove(io::JoinPath(paths.meta, io::kDamagedName)) : io::Result<void>();
}

io::Result<void> NodeStores::OpenLog(const io::DataPaths& paths, const io::RecoveryOptions& recovery,
                                     const NodeStoresOptions& options, io::EventLoop& loop) {
  log_.reset();
  // An earlier attempt to open the log may have ended with a failed write.
  log_barrier_ = {};
  ASSIGN_OR_RETURN(
      log_, backend_.OpenLog(paths, io::LogUse::kWrite, loop, recovery, options.on_single_append, &log_barrier_));
  return {};
}

// The state is read before it is opened for writing, which would delete the tables that a truncated MANIFEST lacks.
io::Result<void> NodeStores::OpenStores(const io::DataPaths& paths, const NodeStoresOptions& options,
                                        io::EventLoop& loop) {
  ASSIGN_OR_RETURN(const auto applied, SavedData::LastApplied(backend_, paths));
  RETURN_IF_ERROR(OpenLog(paths, {applied}, options, loop));
  ASSIGN_OR_RETURN(const auto log, log_->Visit(nullptr));
  if (std::string lost = backup::WhatIsLost(log.purged, applied); !lost.empty()) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, std::move(lost)});
  }
  const io::StateOptions state{.on_durable = options.on_durable, .log_barrier = &log_barrier_};
  ASSIGN_OR_RETURN(state_, backend_.OpenState(paths, state, loop));
  return {};
}

// Errors: kCorrupt if the log cannot go on either, or no rename can replace the state.
io::Result<void> NodeStores::OpenWithOutline(const NodeStoresOptions& options, io::EventLoop& loop) {
  const io::DataPaths& paths = directory_->paths();
  RETURN_IF_ERROR(OpenLog(paths, {}, options, loop));
  ASSIGN_OR_RETURN(const auto log, log_->Visit(nullptr));
  ASSIGN_OR_RETURN(const auto outline, ReadOutline(files_, paths.meta));
  ASSIGN_OR_RETURN(const auto folder, files_.Stat(paths.state, io::Links::kDoNotFollow));
  if (!outline || !log.incarnation || folder.kind == io::FileKind::kLink || folder.is_mount_point) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, corruption_text_});
  }
  ASSIGN_OR_RETURN(const auto outlined, CreateOutlinedState(backend_, paths, *outline, log.purged, corruption_text_));
  ASSIGN_OR_RETURN(state_, backend_.OpenState(outlined, {.log_barrier = &log_barrier_}, loop));
  return {};
}

Opened<void> NodeStores::OpenEmpty(const NodeStoresOptions& options, io::EventLoop& loop) {
  CHECK(!record_.voters.empty());  // the last copy of the data is never replaced
  auto empty = directory_->BeginImport();
  if (!empty && empty.error().kind == io::ErrorKind::kIncompatible) {
    const std::string cause = corruption_text_ + "; a link or a mount point in " + directory_->paths().meta +
                              " keeps the node from setting the data aside";
    return std::unexpected(OpenError({io::ErrorKind::kCorrupt, cause}, {Remedy::Action::kMoveContentsAndJoin}));
  }
  ASSIGN_OR_RETURN(empty_, std::move(empty));
  return OpenStores(empty_->paths(), options, loop);
}

io::Repair NodeStores::repair() const {
  const bool lacks_log = corruption_ == io::Corruption::kLog;
  const bool rejoins = lacks_log || record_.is_refilling();
  if (!rejoins && corruption_ == io::Corruption::kNone) return {};
  return {corruption_, rejoins, lacks_log || !record_.damaged.empty(), record_.cluster, record_.voters};
}

std::optional<Remedy> NodeStores::RemedyWithoutVoters() const {
  if (corruption_ != io::Corruption::kNone) return Remedy{Remedy::Action::kStartVotersOrSalvage};
  if (record_.damaged.empty()) return std::nullopt;
  return Remedy{Remedy::Action::kSalvageSetAside, directory_->swap().damaged(record_.damaged.front())};
}

void NodeStores::NotePlace(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool has_place,
                           const Backend& offline) {
  if (corruption_ != io::Corruption::kNone) return;
  // A node that refills passes through earlier memberships.
  if (record_.is_refilling() && !has_place) return;
  const RepairRecord former = std::exchange(record_, {node, cluster, std::move(voters), {}, record_.repaired_at});
  // Two clusters may use the same entry ids.
  const bool is_own = former.cluster == ClusterId() || former.cluster == cluster;
  const sm::Epochs epochs = is_own && !former.damaged.empty() ? sm::Epochs::Load(*state_) : sm::Epochs();
  auto write = [this, next = record_, former, epochs, offline, outline = OutlineOf(*state_)] {
    const std::string& meta = directory_->paths().meta;
    io::Result<void> done = WriteOutline(files_, meta, outline);
    for (const std::uint64_t number : former.damaged) {
      if (done) done = RemoveIfCovered(number, epochs, offline);
    }
    if (done && next != former) done = WriteRepairRecord(files_, meta, next);
    if (!done) messages_.warn("the record for repairs is out of date until the next start: " + done.error().detail);
  };
  log_barrier_.AfterIssued([this, write = std::move(write)]() mutable { marker_->Add(std::move(write)); });
}

io::Result<void> NodeStores::RemoveIfCovered(std::uint64_t number, const sm::Epochs& epochs, const Backend& offline) {
  const std::string path = directory_->swap().damaged(number);
  ASSIGN_OR_RETURN(const bool exists, io::Exists(files_, path));
  const auto is_covered = exists ? IsCoveredBy(epochs, offline, path) : true;
  if (is_covered.value_or(false)) return directory_->swap().RemoveDamaged(number);
  messages_.warn("the corrupt data in " + path + " is kept, because " +
                 (is_covered ? "it may have entries that the cluster lacks" : is_covered.error().detail) +
                 ". Save them with `" + SalvageCommand(path) + "` if you need them, and delete the folder");
  return {};
}

void NodeStores::MarkSnapshot(std::string id) {
  if (corruption_ != io::Corruption::kNone) return;
  marker_->Add([this, id = std::move(id)] {
    if (const auto marked = io::MarkSnapshot(directory_->files(), directory_->paths().snapshot, id); !marked) {
      messages_.warn("the snapshot " + id + " is complete, but has no name: " + marked.error().detail);
    }
  });
}

void NodeStores::CheckFiles(std::move_only_function<void(io::Result<void>)> done) {
  marker_->Add([this, done = std::move(done)]() mutable {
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
  return SealEmpty({.node = node, .cluster = {}, .voters = {}, .damaged = {}, .repaired_at = {}, .rejoins = true},
                   member);
}

// The note in the old directory keeps it from being removed by the swap.
io::Result<void> NodeStores::SetAside(const Endpoint& member) {
  CHECK(corruption_ != io::Corruption::kNone);
  RepairRecord record = record_;
  ASSIGN_OR_RETURN(const auto number, directory_->swap().NumberForDamaged());
  record.damaged.push_back(number);
  record.CountRepair(backend_.clock.WallNow());
  RETURN_IF_ERROR(io::ReplaceFile(files_, io::JoinPath(directory_->paths().meta, io::kDamagedName), corruption_text_));
  RETURN_IF_ERROR(SealEmpty(std::move(record), member));
  messages_.warn("the node keeps its corrupt data in " + directory_->swap().damaged(number) + " until it votes again");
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
