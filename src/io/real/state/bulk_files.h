#pragma once

#include <rocksdb/db.h>

#include <memory>
#include <string>
#include <vector>

#include "io/real/state/cleanup.h"
#include "io/real/state/database.h"
#include "sm/store.h"

namespace metasrv::io {

// The parts of an sm::BulkWrite, one SST file each. Deletes them unless they were ingested. May outlive the database.
// Used by one thread at a time.
class BulkFiles {
 public:
  BulkFiles(const StateDatabase& database, Generation generation, Cleanup cleanup);
  ~BulkFiles();
  BulkFiles(const BulkFiles&) = delete;
  BulkFiles& operator=(const BulkFiles&) = delete;

  // Ingest reports an error.
  void Add(sm::WriteBatch part);
  [[nodiscard]] rocksdb::Status Ingest(rocksdb::DB& db);
  [[nodiscard]] Generation generation() const { return generation_; }

 private:
  const std::shared_ptr<rocksdb::Env> env_;
  const rocksdb::Options options_;
  const std::string directory_;
  const Generation generation_;
  const Cleanup cleanup_;
  std::vector<std::string> paths_;
  rocksdb::Status status_;
};

}  // namespace metasrv::io
