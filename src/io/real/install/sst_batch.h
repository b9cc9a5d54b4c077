#pragma once

#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/real/state_layers.h"

namespace metasrv::io {

// Writes rows straight into SST files and has the database ingest several files as one durable change. Ascending rows
// reach the bottom level without a memtable or a compaction. After an error every call does nothing, and status() keeps
// the error. Used by one thread.
class SstBatch {
 public:
  // `options`: those of the database.
  SstBatch(std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options);

  // Deletes the files that a crash has left.
  static void DeleteLeftovers(rocksdb::DB& db);

  // A key that is not above the previous one begins another file.
  void Put(Generation generation, std::string_view key, std::string_view value);
  void Delete(Generation generation, std::string_view key);
  // Deletes all rows of the generation, in the file of the previous Put.
  void DeleteAll(Generation generation);

  // Ingests what was added since the last Ingest or Discard.
  void Ingest();
  void Discard();

  [[nodiscard]] const rocksdb::Status& status() const { return status_; }

 private:
  // Makes `key_` the key of the row, and opens a file that can take it.
  [[nodiscard]] bool MoveTo(Generation generation, std::string_view key);
  void OpenFile(Generation generation);
  void FinishFile();

  const std::shared_ptr<rocksdb::DB> db_;
  const rocksdb::Options options_;
  rocksdb::Status status_;
  std::optional<rocksdb::SstFileWriter> file_;
  Generation generation_ = 0;       // of the open file
  std::string key_;                 // the last one in the open file
  std::vector<std::string> paths_;  // not ingested yet
  std::uint64_t files_ = 0;
};

}  // namespace metasrv::io
