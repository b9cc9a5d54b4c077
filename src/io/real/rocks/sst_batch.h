#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/posix/file_work.h"
#include "io/real/rocks/database.h"
#include "io/real/rocks/external_file.h"
#include "io/real/rocks/rocks_status.h"
#include "stores/state/engine.h"

namespace metasrv::io {

// Writes rows straight into SST files and has the database ingest several files as one durable change. Ascending rows
// reach the bottom level without a memtable or a compaction.
class SstBatch final : public stores::SortedFiles {
 public:
  SstBatch(const StateDatabase& database, stores::FileUse use);
  ~SstBatch() override { Discard(); }
  SstBatch(const SstBatch&) = delete;
  SstBatch& operator=(const SstBatch&) = delete;

  void Add(stores::Generation generation, std::string_view key, std::optional<std::string_view> value) override;
  void FinishFile() override;
  void Ingest() override;
  void Discard() override;
  [[nodiscard]] Result<void> status() const override { return ToResult(status_); }

 private:
  void ChooseCompression(const std::string& path);

  const StateDatabase& database_;  // only Ingest uses the database, which this object may outlive
  const std::shared_ptr<rocksdb::Env> env_;
  const std::string directory_;
  const stores::FileUse use_;
  const rocksdb::CompressionType compression_;  // the database's configured compression
  rocksdb::Options options_;                    // the options for the next file
  int uncompressed_files_ = 0;                  // how many more files to write without compression
  bool is_probe_ = false;                       // the next file tests whether compression pays off again
  rocksdb::Status status_;
  std::vector<std::string> paths_;  // the files that were not ingested yet

  std::optional<FileWork> work_;  // set from the first row until the ingestion
  std::optional<ExternalFile> file_;
  stores::Generation generation_ = 0;  // the generation of the rows in `file_`
  std::uint64_t bytes_ = 0;            // the uncompressed size of the rows in `file_`
};

}  // namespace metasrv::io
