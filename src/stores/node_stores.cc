#include "stores/node_stores.h"

#include <utility>

#include "backup/import/import.h"
#include "common/result.h"
#include "io/files.h"
#include "io/real/directory/reserve.h"
#include "io/real/snapshot_mark.h"
#include "io/snapshot_id.h"
#include "sm/read.h"
#include "stores/offline_stores.h"
#include "stores/saved_data.h"

namespace metasrv::stores {

io::Result<std::unique_ptr<NodeStores>> NodeStores::Open(const Backend& backend, NodeStoresOptions options,
                                                         io::EventLoop& loop) {
  auto stores = std::make_unique<NodeStores>(backend);
  stores->messages_ = options.messages;
  stores->raft_dir_ = options.raft_dir;
  RETURN_IF_ERROR(stores->OpenDirectory(options));
  RETURN_IF_ERROR(stores->OpenOrRepair(options, loop));
  const io::DataPaths& paths = stores->directory_->paths();
  for (const std::string& path : {paths.meta, paths.log, paths.snapshot}) RETURN_IF_ERROR(stores->files_.Pin(path));
  io::KeepReserve(stores->files_, paths.meta);
  stores->marker_ = backend.workers.Start("snapshot-mark");
  return stores;
}

io::Result<void> NodeStores::OpenDirectory(const NodeStoresOptions& options) {
  ASSIGN_OR_RETURN(directory_, io::DataDir::Open(backend_.files, options.raft_dir, io::DataDir::Missing::kCreate));
  RETURN_IF_ERROR(files_.Pin(options.raft_dir));
  if (io::ReleaseReserve(backend_.files, directory_->paths().meta)) {
    messages_.warn("disk of raft_dir full: the reserve was given up for this start; add space");
  }
  if (directory_->is_upstream() && options.on_takeover) options.on_takeover(true);
  if (auto synced = directory_->SyncFound(); !synced || !directory_->is_upstream()) return synced;
  auto converted = ConvertUpstreamData(backend_, *directory_, options.id, messages_);
  if (converted && options.on_takeover) options.on_takeover(false);
  if (!converted && converted.error().kind == io::ErrorKind::kCorrupt) {
    converted.error().detail +=
        "; move the directory away, then let the node join its cluster again or restore a backup";
  }
  return converted;
}

io::Result<void> NodeStores::OpenOrRepair(const NodeStoresOptions& options, io::EventLoop& loop) {
  const std::string& meta = directory_->paths().meta;
  ASSIGN_OR_RETURN(repair_, ReadRepairRecord(backend_.files, meta));
  RepairRecord record = repair_;
  if (!record.node)
    record = {.node = options.id, .cluster = {}, .voters = options.join, .damaged = {}, .repaired_at = {}};
  ASSIGN_OR_RETURN(auto damage, ReadDamage(backend_.files, meta));
  // The last copy serves as far as it can.
  if (damage && record.voters.empty()) RETURN_IF_ERROR(backend_.files.Remove(io::JoinPath(meta, io::kDamagedName)));
  if (!damage || record.voters.empty()) {
    auto opened = OpenStores(options, loop);
    if (opened || opened.error().kind != io::ErrorKind::kCorrupt) return opened;
    damage = opened.error().detail;
    Close();
  }
  ASSIGN_OR_RETURN(repair_, SetAside(*directory_, raft_dir_, std::move(record), *damage, backend_.clock.WallNow()));
  messages_.warn("the data directory is corrupt: " + *damage +
                 ". The node refills it from the other voters, and keeps the data in " +
                 directory_->swap().damaged(repair_.damaged.back()) + " until it votes again. Check the disk");
  return OpenStores(options, loop);
}

// The state is read before it is opened for writing, which would delete the tables that a truncated MANIFEST lacks.
io::Result<void> NodeStores::OpenStores(const NodeStoresOptions& options, io::EventLoop& loop) {
  const io::DataPaths& paths = directory_->paths();
  ASSIGN_OR_RETURN(const auto applied, SavedData::LastApplied(backend_, paths));
  ASSIGN_OR_RETURN(log_, backend_.OpenLog(paths, io::LogUse::kWrite, loop, {applied}, options.on_single_append));
  ASSIGN_OR_RETURN(const auto log, log_->Visit(nullptr));
  if (std::string lost = backup::WhatIsLost(log.purged, applied); !lost.empty()) {
    return std::unexpected(io::Error{io::ErrorKind::kCorrupt, std::move(lost)});
  }
  ASSIGN_OR_RETURN(state_, backend_.OpenState(paths, {.on_durable = options.on_durable}, loop));
  return {};
}

Remedy NodeStores::RemedyWithoutVoters() const {
  return {Remedy::Action::kSalvageSetAside, directory_->swap().damaged(repair_.damaged.front())};
}

void NodeStores::NotePlace(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool has_place) {
  // A node that refills passes through earlier memberships.
  if (repair_.is_refilling() && !has_place) return;
  RepairRecord next{node, cluster, std::move(voters), {}, repair_.repaired_at};
  if (next == repair_) return;
  std::vector<std::uint64_t> replaced = repair_.damaged;
  if (repair_.is_refilling() && repair_.cluster != ClusterId() && repair_.cluster != cluster) {
    messages_.warn("the corrupt data in " + directory_->swap().damaged(replaced.front()) +
                   " is of another cluster than the one that this node has joined, and is kept");
    replaced.clear();
  }
  repair_ = next;
  marker_->Add([this, next = std::move(next), replaced = std::move(replaced)] {
    io::Result<void> done;
    for (auto number = replaced.begin(); done && number != replaced.end(); ++number)
      done = directory_->swap().RemoveDamaged(*number);
    if (done) done = WriteRepairRecord(directory_->files(), directory_->paths().meta, next);
    if (!done) messages_.warn("the record for repairs is out of date until the next start: " + done.error().detail);
  });
}

void NodeStores::MarkSnapshot(std::string id) {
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

void NodeStores::Close() {
  marker_.reset();
  state_.reset();
  log_.reset();
}

io::Result<void> NodeStores::Discard() {
  DropReplacement();
  Close();
  return directory_->Discard();
}

io::Result<NewContent*> NodeStores::BeginReplacement(const Backend& backend) {
  DropReplacement();
  ASSIGN_OR_RETURN(replacement_, NewContent::Begin(backend, *directory_));
  return replacement_.get();
}

io::Result<void> NodeStores::CommitReplacement() {
  Close();
  ASSIGN_OR_RETURN(OfflineStores* const stores, replacement_->Sync());
  return replacement_->Commit(io::SnapshotId(sm::ReadLastApplied(stores->state()), backend_.clock.WallNow()));
}

}  // namespace metasrv::stores
