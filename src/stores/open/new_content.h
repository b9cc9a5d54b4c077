#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/import/row_loader.h"
#include "backup/import/store_sink.h"
#include "stores/backend.h"
#include "stores/directory/data_dir.h"

namespace metasrv::stores {

class OfflineStores;

// Builds new content for a data directory next to the current content, for an import, a restore or a conversion.
// Destroying it without Commit() discards the new content. Its writes block when the disk does not keep up, so that an
// import needs little memory.
class NewContent final : public backup::ImportSink {
 public:
  // Errors: those of the stores and of DataDir::BeginImport.
  [[nodiscard]] static io::Result<std::unique_ptr<NewContent>> Begin(const Backend& backend, DataDir& directory);
  ~NewContent() override;

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override;
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  std::expected<void, std::string> WriteSorted(const sm::RowBatch& batch) override;
  [[nodiscard]] bool HasRow(std::string_view key) const override { return sink_.HasRow(key); }

  // Empties the state, and returns the stores, so that a replay builds the records in their final place. The import
  // that follows must be that of the replayed state: WriteSorted then writes nothing, because its rows are there.
  // Errors: the first disk error.
  [[nodiscard]] io::Result<OfflineStores*> LendToReplay();

  // Waits until all writes are durable, and returns the stores. Errors: the first disk error.
  [[nodiscard]] io::Result<OfflineStores*> Sync();
  // Returns the disk error that has made a write fail, if any.
  [[nodiscard]] std::optional<io::Error> failure() const;
  // Makes everything durable, marks the state as the snapshot `snapshot_id`, and atomically replaces the current
  // content. Must be the last call. Errors: the first disk error.
  [[nodiscard]] io::Result<void> Commit(const std::string& snapshot_id);
  // Like Commit, but the content is replaced only when the directory is next opened (DataImport::Seal).
  [[nodiscard]] io::Result<void> Seal(const std::string& snapshot_id);

 private:
  // Deletes what the replay has stored besides records and expiry entries, because that describes the old cluster.
  [[nodiscard]] bool DropReplayLeftovers();
  [[nodiscard]] io::Result<void> Finish(const std::string& snapshot_id);
  NewContent(io::FileSystem& files, std::unique_ptr<DataImport> import, std::unique_ptr<OfflineStores> stores);

  io::FileSystem& files_;
  std::unique_ptr<DataImport> import_;  // must outlive the stores, whose files are in its directory
  std::unique_ptr<OfflineStores> stores_;
  backup::StoreSink sink_;
  std::optional<backup::RowLoader> loader_;  // is destroyed before the stores
  bool is_lent_ = false;
};

}  // namespace metasrv::stores
