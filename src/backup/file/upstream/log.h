#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/file/upstream/read_failure.h"
#include "backup/file/upstream/record.h"
#include "io/log_store.h"
#include "io/stored_files.h"

namespace metasrv::backup {

// The Raft log that databend-meta has left (data version V004), read in place. One endless row of records is cut into
// files; what the log holds is what they add up to. Memory does not grow with it.
class UpstreamLog : public std::enable_shared_from_this<UpstreamLog> {
 public:
  // Reads all of it. Errors: kIo; kCorrupt with file, place and remedy.
  [[nodiscard]] static std::expected<std::shared_ptr<const UpstreamLog>, io::Error> Open(
      const io::StoredFolder& folder);

  // Everything but the entries.
  [[nodiscard]] const io::LogContents& facts() const { return facts_; }
  [[nodiscard]] std::uint64_t entry_count() const { return end_.value() - begin_.value(); }
  // Bytes of all files.
  [[nodiscard]] std::uint64_t bytes() const;
  // What a crash left behind the last record, for people; empty: nothing.
  [[nodiscard]] const std::string& unfinished() const { return unfinished_; }

  // The entries that are in the log.
  [[nodiscard]] std::unique_ptr<io::EntryCursor> Scan(OnReadFailure on_failure) const;

 private:
  struct File {
    std::string name;
    std::uint64_t begin = 0;  // of its first byte in the row of records
    std::shared_ptr<const io::StoredFile> file;
  };
  // Every entry behind `end` that stands before `at` in the row of records was removed.
  struct Cut {
    std::uint64_t at = 0;
    LogIndex end;
  };
  class Walk;
  class Cursor;
  using Status = std::expected<void, io::Error>;

  Status FindFiles(const io::StoredFolder& folder);
  Status ReadAll();
  // Errors: why the record can not follow those before it.
  std::expected<void, std::string> Apply(const UpstreamRecord& record, std::uint64_t at);
  std::expected<void, std::string> Append(const LogId& id);
  void Truncate(const std::optional<LogId>& last, std::uint64_t at);
  void Purge(const LogId& last);

  std::vector<File> files_;
  io::LogContents facts_;
  std::optional<Vote> vote_;
  std::optional<LogId> last_;
  LogIndex begin_;  // of the entries that are there
  LogIndex end_;
  std::vector<Cut> cuts_;
  std::string unfinished_;
};

// Where a file of that name begins in the row of records; none: it is no file of the log.
[[nodiscard]] std::optional<std::uint64_t> BeginOfLogFile(std::string_view name);

}  // namespace metasrv::backup
