#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/upstream/read_failure.h"
#include "backup/upstream/record.h"
#include "io/log_store.h"
#include "io/stored_files.h"

namespace metasrv::backup {

// Reads upstream's Raft log (data version V004) in place, for an export or a takeover. The log is one stream of records
// that is split into files, and its content is the result of applying the records in order. Memory does not grow with
// the log.
class UpstreamLog : public std::enable_shared_from_this<UpstreamLog> {
 public:
  // Reads and verifies the whole log. Errors: kIo; kCorrupt or kIncompatible with the file, the offset and the reason.
  [[nodiscard]] static std::expected<std::shared_ptr<const UpstreamLog>, io::Error> Open(
      const io::StoredFolder& folder);

  // Returns the log's metadata, without the entries.
  [[nodiscard]] const io::LogContents& metadata() const { return metadata_; }
  [[nodiscard]] std::uint64_t entry_count() const { return end_.value() - begin_.value(); }
  // Returns the total size of the log files.
  [[nodiscard]] std::uint64_t bytes() const;
  // Describes the torn record that a crash left at the end of the log, for the operator. Empty if there is none.
  [[nodiscard]] const std::string& unfinished() const { return unfinished_; }

  // Returns a cursor over the entries that are neither truncated nor purged.
  [[nodiscard]] std::unique_ptr<io::EntryCursor> Scan(OnReadFailure on_failure) const;

 private:
  struct File {
    std::string name;
    std::uint64_t begin = 0;  // the offset of the file's first byte in the record stream
    std::shared_ptr<const io::StoredFile> file;
  };
  // A truncation record at stream offset `at`. It removes the entries from index `end` on that precede it in the
  // stream.
  struct Truncation {
    std::uint64_t at = 0;
    LogIndex end;
  };
  class RecordScanner;
  class Cursor;
  using Status = std::expected<void, io::Error>;

  Status FindFiles(const io::StoredFolder& folder);
  Status ReadAll();
  // Applies the record at stream offset `at`. Errors: why the record cannot follow the previous ones.
  std::expected<void, std::string> Apply(const UpstreamRecord& record, std::uint64_t at);
  std::expected<void, std::string> Append(const LogId& id);
  void Truncate(const std::optional<LogId>& last, std::uint64_t at);
  void Purge(const LogId& last);

  std::vector<File> files_;
  io::LogContents metadata_;
  std::optional<Vote> vote_;
  std::optional<LogId> last_;
  LogIndex begin_;  // the log contains the entries [begin_, end_)
  LogIndex end_;
  std::vector<Truncation> truncations_;
  std::string unfinished_;
};

// Returns the stream offset that a log file's name encodes, or nullopt if `name` is not that of a log file.
[[nodiscard]] std::optional<std::uint64_t> StreamOffsetOfLogFile(std::string_view name);

}  // namespace metasrv::backup
