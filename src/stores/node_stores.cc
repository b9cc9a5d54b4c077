#include "stores/node_stores.h"

#include <utility>

#include "common/result.h"
#include "io/real/directory/reserve.h"
#include "io/real/snapshot_mark.h"

namespace metasrv::stores {

io::Result<std::unique_ptr<NodeStores>> NodeStores::Open(const Backend& backend, NodeStoresOptions options,
                                                         io::EventLoop& loop) {
  auto stores = std::make_unique<NodeStores>();
  stores->messages_ = options.messages;
  RETURN_IF_ERROR(stores->OpenDirectory(backend, options));
  const io::DataPaths& paths = stores->directory_->paths();
  ASSIGN_OR_RETURN(stores->log_, backend.OpenLog(paths, io::LogUse::kWrite, loop, std::move(options.on_log_write)));
  ASSIGN_OR_RETURN(stores->state_, backend.OpenState(paths, {.on_durable = std::move(options.on_durable)}, loop));
  io::KeepReserve(backend.files, paths.meta);
  stores->marker_ = backend.workers.Start("snapshot-mark");
  return stores;
}

io::Result<void> NodeStores::OpenDirectory(const Backend& backend, const NodeStoresOptions& options) {
  ASSIGN_OR_RETURN(directory_, io::DataDir::Open(backend.files, options.raft_dir, io::DataDir::Missing::kCreate));
  if (io::ReleaseReserve(backend.files, directory_->paths().meta)) {
    messages_.warn("disk of raft_dir full: the reserve was given up for this start; add space");
  }
  if (directory_->is_upstream() && options.on_takeover) options.on_takeover(true);
  if (auto synced = directory_->SyncFound(); !synced || !directory_->is_upstream()) return synced;
  auto converted = ConvertUpstreamData(backend, *directory_, options.id, messages_);
  if (converted && options.on_takeover) options.on_takeover(false);
  return converted;
}

void NodeStores::MarkSnapshot(std::string id) {
  marker_->Add([this, id = std::move(id)] {
    if (const auto marked = io::MarkSnapshot(directory_->files(), directory_->paths().snapshot, id); !marked) {
      messages_.warn("the snapshot " + id + " is complete, but has no name: " + marked.error().detail);
    }
  });
}

void NodeStores::Close() {
  marker_.reset();
  state_.reset();
  log_.reset();
}

io::Result<void> NodeStores::Discard() {
  Close();
  return directory_->Discard();
}

}  // namespace metasrv::stores
