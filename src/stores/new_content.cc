#include "stores/new_content.h"

#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "io/real/snapshot_mark.h"
#include "stores/knobs.h"
#include "stores/offline_stores.h"

namespace metasrv::stores {

io::Result<std::unique_ptr<NewContent>> NewContent::Begin(const Backend& backend, io::DataDir& directory) {
  ASSIGN_OR_RETURN(auto import, directory.BeginImport());
  ASSIGN_OR_RETURN(auto stores, OfflineStores::Open(backend, import->paths()));
  return std::unique_ptr<NewContent>(new NewContent(backend.files, std::move(import), std::move(stores)));
}

NewContent::NewContent(io::FileSystem& files, std::unique_ptr<io::DataImport> import,
                       std::unique_ptr<OfflineStores> stores)
    : files_(files), import_(std::move(import)), stores_(std::move(stores)), sink_(stores_->log(), stores_->state()) {}

NewContent::~NewContent() = default;

std::expected<void, std::string> NewContent::WriteLog(io::LogBatch batch) {
  stores_->loop().WaitUntil([this] { return sink_.log_writes_pending() < knobs.import_log_writes_max; });
  return sink_.WriteLog(std::move(batch));
}

std::expected<void, std::string> NewContent::WriteState(std::vector<sm::Row> rows) {
  // Runs the pending completions. Only through them does the store learn that rows are durable, and free their memory.
  stores_->loop().RunReady();
  auto written = sink_.WriteState(std::move(rows));
  if (!written) return std::unexpected(stores_->state_failure().detail);
  return written;
}

io::Result<OfflineStores*> NewContent::Sync() {
  CHECK(stores_);
  auto synced = stores_->WriteAndSync({});
  // The first failure takes precedence, because it names the cause.
  if (const auto error = failure()) return std::unexpected(*error);
  RETURN_IF_ERROR(synced);
  return stores_.get();
}

std::optional<io::Error> NewContent::failure() const {
  return sink_.log_error() ? sink_.log_error() : stores_->state().failure();
}

io::Result<void> NewContent::Finish(const std::string& snapshot_id) {
  RETURN_IF_ERROR(Sync());
  stores_.reset();
  return io::MarkSnapshot(files_, import_->paths().snapshot, snapshot_id);
}

io::Result<void> NewContent::Commit(const std::string& snapshot_id) {
  RETURN_IF_ERROR(Finish(snapshot_id));
  return import_->Commit();
}

io::Result<void> NewContent::Seal(const std::string& snapshot_id) {
  RETURN_IF_ERROR(Finish(snapshot_id));
  return import_->Seal();
}

}  // namespace metasrv::stores
