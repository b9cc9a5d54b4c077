#include "ctl/offline/data_directory.h"

#include <utility>

#include "common/result.h"
#include "io/real/data_dir.h"
#include "stores/new_content.h"
#include "stores/offline_stores.h"
#include "stores/takeover.h"

namespace metasrv::ctl {
namespace {

using Status = std::expected<void, io::Error>;

class DataDirectory final : public OfflineDirectory {
 public:
  DataDirectory(stores::Backend backend, std::unique_ptr<io::DataDir> dir)
      : backend_(std::move(backend)), dir_(std::move(dir)) {}

  bool IsEmpty() const override { return dir_->found().IsEmpty(); }

  // Writes nothing where there is something to read, so that data can be saved from a disk that is full or read-only.
  std::expected<Content, io::Error> Load() override {
    if (dir_->is_upstream()) return LoadUpstream();
    RETURN_IF_ERROR(CreateMissing());
    ASSIGN_OR_RETURN(stores_, stores::OfflineStores::Open(backend_, dir_->paths(), io::LogUse::kRead));
    LogIndex begin;
    LogIndex end;
    ASSIGN_OR_RETURN(auto log, stores_->log().Visit([&](const Entry& entry) {
      if (begin == end) begin = entry.id.index;
      end = entry.id.index.Next();
    }));
    const std::uint64_t rows = end.value() - begin.value() + stores_->state().FileStats().rows;
    return Content{std::move(log), stores_->log().Scan(begin, end), stores_->state().NewSnapshot(), rows};
  }

  Status SetNodeId(NodeId id) override {
    if (dir_->is_upstream()) return {};  // its conversion does that
    RETURN_IF_ERROR(dir_->SyncFound());
    ASSIGN_OR_RETURN(auto stores, stores::OfflineStores::Open(backend_, dir_->paths(), io::LogUse::kWrite));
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
  std::expected<Content, io::Error> LoadUpstream() {
    ASSIGN_OR_RETURN(auto data, stores::ReadUpstreamData(*dir_, io::DieOfFailedRead));
    return Content{std::move(data.log), std::move(data.entries), data.state, data.count, std::move(data.unfinished)};
  }

  Status CreateMissing() {
    if (dir_->found().HasStores()) return {};
    auto stores = stores::OfflineStores::Open(backend_, dir_->paths(), io::LogUse::kWrite);
    return stores ? Status() : std::unexpected(stores.error());
  }

  const stores::Backend backend_;
  std::unique_ptr<io::DataDir> dir_;
  std::unique_ptr<stores::OfflineStores> stores_;
};

io::Result<std::unique_ptr<OfflineDirectory>> OpenDataDirectory(const stores::Backend& backend,
                                                                const std::string& raft_dir) {
  auto dir = io::DataDir::Open(backend.files, raft_dir, io::DataDir::Missing::kCreate);
  if (!dir) {
    io::Error error = dir.error();
    if (error.kind == io::ErrorKind::kLocked) {
      error.detail += "; stop the node that runs on it first, or let `export` ask it with --grpc-api-address";
    }
    return std::unexpected(std::move(error));
  }
  return std::make_unique<DataDirectory>(backend, std::move(*dir));
}

}  // namespace

OpenDirectory DirectoryOpener(stores::Backend backend) {
  return std::bind_front(OpenDataDirectory, std::move(backend));
}

}  // namespace metasrv::ctl
