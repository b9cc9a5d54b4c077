#pragma once

#include <rocksdb/sst_partitioner.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace metasrv::io {

// Decides where a compaction begins a new output file: at the keys that the compactor names, at each keyspace, and
// before a file has so many rows that building its filter takes much memory. Used by the compactor's thread.
class FileCutter final : public rocksdb::SstPartitionerFactory {
 public:
  // Sets the keys at which the next compaction starts a new output file. Requires: `keys` ascend.
  void CutBefore(std::vector<std::string> keys) { keys_ = std::move(keys); }

  [[nodiscard]] std::unique_ptr<rocksdb::SstPartitioner> CreatePartitioner(
      const rocksdb::SstPartitioner::Context& context) const override;
  [[nodiscard]] const char* Name() const override { return "FileCutter"; }

 private:
  std::vector<std::string> keys_;
};

}  // namespace metasrv::io
