#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/state/external_file.h"

namespace metasrv::io {

// Writes rows straight into SST files and has the database ingest several files as one durable change. Ascending rows
// reach the bottom level without a memtable or a compaction. After an error every call does nothing, and status() keeps
// the error. Used by one thread.
class SstBatch {
 public:
  // `options`: those of the database.
  SstBatch(std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options);

  // No value: a tombstone. A key that is not above the previous one begins another file.
  void Add(Generation generation, std::string_view key, std::optional<std::string_view> value);

  // Ingests what was added since the last Ingest or Discard.
  void Ingest();
  void Discard();

  [[nodiscard]] const rocksdb::Status& status() const { return status_; }

 private:
  void FinishFile();
  void ChooseCompression(const std::string& path);

  const std::shared_ptr<rocksdb::DB> db_;
  const rocksdb::CompressionType compression_;  // of the database
  rocksdb::Options options_;                    // of the next file
  int uncompressed_files_ = 0;                  // still to be written
  rocksdb::Status status_;
  std::vector<std::string> paths_;  // not ingested yet

  std::optional<ExternalFile> file_;
  Generation generation_ = 0;  // of `file_`
  std::string last_key_;       // of `file_`
  std::uint64_t bytes_ = 0;    // of the rows in `file_`
};

}  // namespace metasrv::io
