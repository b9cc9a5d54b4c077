#pragma once

#include <rocksdb/db.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "io/real/rocks/legacy/old_log_codec.h"
#include "stores/log/log_metadata.h"

// Writes Raft logs in the old RocksDB format that preceded segment files, for tests of the code that reads and converts
// them.
namespace metasrv::test {

// The stored value of an entry is the result of EncodeEntryHead followed by that of EntryPayload.
[[nodiscard]] std::string EncodeEntryHead(std::string_view key, const Entry& entry);
[[nodiscard]] std::string_view EntryPayload(const Entry& entry);
[[nodiscard]] std::string EncodeNodeId(NodeId id);
[[nodiscard]] std::string EncodeIncarnation(Incarnation incarnation);
[[nodiscard]] std::string EncodeHardState(const HardState& state);
[[nodiscard]] std::string EncodeLogId(std::string_view key, const LogId& id);
[[nodiscard]] std::string EncodeExtent(std::string_view key, const stores::LogExtent& extent);

class OldLogWriter {
 public:
  explicit OldLogWriter(std::string directory);
  // Writes `batch` as one fsynced record of RocksDB's write-ahead log.
  void Write(io::LogBatch batch);
  // Flushes the written rows to an SST file.
  void Flush();
  [[nodiscard]] std::string wal() const;  // path of the newest write-ahead log

 private:
  const std::string directory_;
  std::unique_ptr<rocksdb::DB> db_;
  stores::LogMetadata facts_;
  std::uint64_t number_ = 0;  // the number of the last batch
};

}  // namespace metasrv::test
