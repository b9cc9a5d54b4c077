#include "ctl/offline/sources/data_directory.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "backup/import/import.h"
#include "common/result.h"
#include "io/optional_steps.h"
#include "sm/read.h"
#include "stores/directory/data_dir.h"
#include "stores/open/new_content.h"
#include "stores/open/offline_stores.h"
#include "stores/open/outline.h"
#include "stores/open/repair_record.h"
#include "stores/open/saved_data.h"
#include "stores/open/takeover.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, io::Error>;

class DataDirectory final : public OfflineDirectory {
 public:
  explicit DataDirectory(const stores::Backend& backend) : files_(backend.files), backend_(backend.On(files_)) {}

  // Must succeed before any other call.
  Status Open(const std::string& raft_dir) {
    ASSIGN_OR_RETURN(dir_, stores::DataDir::Open(files_, raft_dir, stores::DataDir::Missing::kCreate));
    return {};
  }

  bool IsEmpty() const override { return dir_->found().IsEmpty(); }

  std::expected<Content, io::Error> Load(const OnLoss& on_loss) override {
    if (dir_->is_upstream()) return LoadUpstream();
    data_.reset();
    ASSIGN_OR_RETURN(const stores::DataPaths paths, stores::WithFetchedState(backend_, dir_->paths()));
    ASSIGN_OR_RETURN(data_, on_loss ? stores::SavedData::Salvage(backend_, paths, on_loss)
                                    : stores::SavedData::Open(backend_, paths));
    std::optional<LogId> first;
    LogIndex end;
    Membership membership = backup::FromProto(sm::ReadLastMembership(*data_->state()).membership());
    ASSIGN_OR_RETURN(auto log, data_->log().Visit([&](const Entry& entry) {
      if (!first) first = entry.id;
      end = entry.id.index.Next();
      if (entry.kind == EntryKind::kMembership) membership = *entry.membership;
    }));
    const LogIndex begin = first ? first->index : end;
    const std::optional<LogId> before =
        begin > LogIndex(0) ? LogId{first->term, first->leader, begin.Prev()} : log.purged;
    ASSIGN_OR_RETURN(auto defect, FindDefect());
    return Content{.log = std::move(log),
                   .entries = data_->log().Scan(begin, end),
                   .state = data_->state(),
                   .rows_estimate = end.value() - begin.value() + data_->rows_estimate(),
                   .gap = backup::WhatIsLost(before, sm::ReadLastApplied(*data_->state())),
                   .defect = std::move(defect),
                   .membership = std::move(membership)};
  }

  Status SetNodeId(NodeId id) override {
    if (dir_->is_upstream()) return {};  // its conversion does that
    RETURN_IF_ERROR(dir_->SyncFound());
    ASSIGN_OR_RETURN(auto stores, stores::OfflineStores::Open(backend_, dir_->paths()));
    return stores->WriteAndSync({.node_id = id});
  }

  std::expected<std::unique_ptr<stores::NewContent>, io::Error> Replace() override {
    if (dir_->is_upstream()) {
      return std::unexpected(
          io::Error{io::ErrorKind::kIncompatible,
                    "the directory holds the data of databend-meta, which was not converted yet: start this program's "
                    "databend-meta on it, which keeps them, or import into another directory"});
    }
    RETURN_IF_ERROR(dir_->SyncFound());
    return stores::NewContent::Begin(backend_, *dir_);
  }

 private:
  io::Result<std::string> FindDefect() const {
    if (const auto reason = sm::ReadQuarantine(*data_->state())) return "the state is corrupt: " + *reason;
    ASSIGN_OR_RETURN(const auto record, stores::ReadRepairRecord(backend_.files, dir_->paths().meta));
    return record.is_refilling() ? "the node was refilling this directory from its cluster, and had not finished" : "";
  }

  std::expected<Content, io::Error> LoadUpstream() {
    ASSIGN_OR_RETURN(auto data, stores::ReadUpstreamData(*dir_, io::DieOfFailedRead));
    return Content{std::move(data.log), std::move(data.entries), data.state, data.count, std::move(data.unfinished)};
  }

  io::OptionalSyncs files_;  // a restore may prepare the directories on a share, from which they are copied
  const stores::Backend backend_;
  std::unique_ptr<stores::DataDir> dir_;
  std::unique_ptr<stores::SavedData> data_;
};

io::Result<std::unique_ptr<OfflineDirectory>> OpenDataDirectory(const stores::Backend& backend,
                                                                const std::string& raft_dir) {
  auto directory = std::make_unique<DataDirectory>(backend);
  Status opened = directory->Open(raft_dir);
  if (opened) return directory;
  io::Error& error = opened.error();
  if (error.kind == io::ErrorKind::kLocked) {
    error.detail += "; stop the node that runs on it first, or let `export` ask it with --grpc-api-address";
  } else if (error.code == ENOSYS || error.code == EOPNOTSUPP) {
    error.detail += "; a data directory needs renames and locks, unlike a backup: put it on a local disk";
  }
  return std::unexpected(std::move(error));
}

}  // namespace

std::expected<bool, std::string> IsDataDirectory(io::FileSystem& files, const std::string& path) {
  const auto names = files.List(path);
  if (!names && names.error().kind == io::ErrorKind::kNotFound) return false;
  if (!names) return std::unexpected(names.error().detail);
  return std::ranges::any_of(*names, [](const std::string& name) { return name.contains("df_meta"); });
}

OpenDirectory DirectoryOpener(stores::Backend backend) {
  return std::bind_front(OpenDataDirectory, std::move(backend));
}

}  // namespace metasrv::ctl
