#pragma once

#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "stores/state/row_key.h"

namespace metasrv::io {

// Writes an SST file beside the database, for ingestion. After an error it does nothing, and Finish reports the error.
class ExternalFile {
 public:
  // `options` are those of the database in `directory`.
  ExternalFile(const rocksdb::Options& options, const std::string& directory, stores::Generation generation);

  // Adds a row, or a tombstone if `value` is nullopt. Requires: keys ascend strictly.
  void Add(std::string_view key, std::optional<std::string_view> value);
  // Syncs the file. Requires: a row was added.
  [[nodiscard]] rocksdb::Status Finish() { return status_.ok() ? writer_.Finish() : status_; }

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string_view last_key() const { return std::string_view(key_).substr(sizeof(stores::Generation)); }

 private:
  const std::string path_;
  rocksdb::SstFileWriter writer_;
  std::string key_;
  bool is_open_ = false;
  rocksdb::Status status_;
};

// Returns whether `path`, which may be a bare file name, names an ExternalFile.
[[nodiscard]] bool IsExternalFile(std::string_view path);

// Moves the files into the database as one atomic, durable change, after all earlier changes. If several files have the
// same key, the later file wins.
[[nodiscard]] rocksdb::Status IngestFiles(rocksdb::DB& db, const std::vector<std::string>& paths);

// Deletes the external files that a crash has left. Requires: called before the first ExternalFile of the database.
[[nodiscard]] rocksdb::Status DeleteExternalFiles(rocksdb::DB& db);

}  // namespace metasrv::io
