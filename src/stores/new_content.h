#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/file/import/store_sink.h"
#include "io/real/data_dir.h"
#include "stores/backend.h"

namespace metasrv::stores {

class OfflineStores;

// New content for a data directory, being built beside the present one. Dropping it without Commit() forgets it. Its
// writes wait when the disk does not keep up, so that an import needs little memory.
class NewContent final : public backup::ImportSink {
 public:
  // Errors: those of the stores and of DataDir::BeginImport.
  [[nodiscard]] static io::Result<std::unique_ptr<NewContent>> Begin(const Backend& backend, io::DataDir& directory);
  ~NewContent() override;

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override;
  std::expected<void, std::string> WriteState(std::vector<sm::Row> rows) override;
  [[nodiscard]] bool HasRow(std::string_view key) const override { return sink_.HasRow(key); }

  // The stores, once all that was written is durable. Errors: the first one of the disk.
  [[nodiscard]] io::Result<OfflineStores*> Sync();
  // The disk error that has made a write fail, if any.
  [[nodiscard]] std::optional<io::Error> failure() const;
  // Makes everything durable and puts it in the place of the present content, atomically, the state being the snapshot
  // `snapshot_id`. Called once, last. Errors: the first one of the disk.
  [[nodiscard]] io::Result<void> Commit(const std::string& snapshot_id);
  // Instead of Commit, as DataImport::Seal.
  [[nodiscard]] io::Result<void> Seal(const std::string& snapshot_id);

 private:
  [[nodiscard]] io::Result<void> Finish(const std::string& snapshot_id);
  NewContent(io::FileSystem& files, std::unique_ptr<io::DataImport> import, std::unique_ptr<OfflineStores> stores);

  io::FileSystem& files_;
  std::unique_ptr<io::DataImport> import_;  // outlives the stores inside it
  std::unique_ptr<OfflineStores> stores_;
  backup::StoreSink sink_;
};

}  // namespace metasrv::stores
