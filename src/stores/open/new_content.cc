#include "stores/open/new_content.h"

#include <functional>
#include <utility>

#include "common/check.h"
#include "common/result.h"
#include "sm/layout.h"
#include "stores/directory/snapshot_mark.h"
#include "stores/knobs.h"
#include "stores/open/offline_stores.h"

namespace metasrv::stores {

io::Result<std::unique_ptr<NewContent>> NewContent::Begin(const Backend& backend, DataDir& directory) {
  ASSIGN_OR_RETURN(auto import, directory.BeginImport());
  ASSIGN_OR_RETURN(auto stores, OfflineStores::Open(backend, import->paths()));
  return std::unique_ptr<NewContent>(new NewContent(backend.files, std::move(import), std::move(stores)));
}

NewContent::NewContent(io::FileSystem& files, std::unique_ptr<DataImport> import, std::unique_ptr<OfflineStores> stores)
    : files_(files),
      import_(std::move(import)),
      stores_(std::move(stores)),
      sink_(stores_->log(), stores_->state()),
      loader_(std::in_place, stores_->state(), std::bind_front(&WaitingLoop::WaitUntil, &stores_->loop())) {}

NewContent::~NewContent() = default;

std::expected<void, std::string> NewContent::WriteLog(io::LogBatch batch) {
  stores_->loop().WaitUntil([this] { return sink_.log_writes_pending() < knobs.import_log_writes_max; });
  return sink_.WriteLog(std::move(batch));
}

std::expected<void, std::string> NewContent::WriteState(std::vector<sm::Row> rows) {
  // Runs the pending completions. Only through them does the store learn that rows are durable, and free their memory.
  stores_->loop().RunReady();
  const bool is_ready = std::exchange(is_lent_, false) ? DropReplayLeftovers() : loader_->Finish();
  if (!is_ready || !sink_.WriteState(std::move(rows))) return std::unexpected(stores_->state_failure().detail);
  return {};
}

std::expected<void, std::string> NewContent::WriteSorted(const sm::RowBatch& batch) {
  if (!is_lent_ && !loader_->Add(batch)) return std::unexpected(stores_->state_failure().detail);
  return {};
}

io::Result<OfflineStores*> NewContent::LendToReplay() {
  const bool is_empty = !std::exchange(is_lent_, true) || (loader_->Add({}) && loader_->Finish());
  if (!is_empty) return std::unexpected(stores_->state_failure());
  return stores_.get();
}

bool NewContent::DropReplayLeftovers() {
  sm::WriteBatch deletions;
  const auto drop = [&](std::string_view lower, std::string_view upper) {
    for (auto row = stores_->state().Scan(lower, upper); row->Valid(); row->Next()) {
      deletions.Delete(std::string(row->key()));
    }
  };
  static_assert(sm::kExpireTable < sm::kRecordTable);
  const std::string expiries(1, sm::kExpireTable);
  const std::string records(1, sm::kRecordTable);
  drop("", expiries);
  drop(sm::PrefixEnd(expiries), records);
  drop(sm::PrefixEnd(records), "");
  return stores_->state().Write(std::move(deletions));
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
  loader_.reset();
  stores_.reset();
  return MarkSnapshot(files_, import_->paths().snapshot, snapshot_id);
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
