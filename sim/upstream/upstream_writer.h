#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/stored_files.h"

namespace metasrv::sim {

// Produces the files of upstream's data directory (data version V004), to test the code that reads them.

// Returns one record of upstream's log, with its checksum. `values` is MessagePack, with a presence byte before each
// optional value.
[[nodiscard]] std::string UpstreamRecord(std::uint32_t type, std::string_view values);
// Returns the name of the log file that starts at the byte offset `begin` of the whole log.
[[nodiscard]] std::string UpstreamLogName(std::uint64_t begin);
// Returns a snapshot file. Each of `blocks` holds its row count and then its rows. `user_data` is JSON.
[[nodiscard]] std::string UpstreamSnapshotFile(const std::vector<std::string>& blocks, std::uint64_t row_count,
                                               std::string_view user_data);

// How the content is spread over upstream's files.
struct UpstreamShape {
  std::size_t records_per_file = 100;
  std::size_t rows_per_block = 100;
  // Before each entry of the backup, this many blank entries of the previous leader are appended and then truncated.
  std::size_t removed_entries = 0;
};

// The content of each file by its name, for the log directory and the snapshot directory.
struct UpstreamFiles {
  std::map<std::string, std::string> log;
  std::map<std::string, std::string> snapshots;
};

// Returns upstream's files with the content of `backup`. Requires: the backup is complete, and in the form that an
// export writes.
[[nodiscard]] UpstreamFiles UpstreamDirectoryOf(const std::vector<std::string>& backup, const UpstreamShape& shape);

// A read-only folder whose files are in memory.
class MemFolder final : public io::StoredFolder {
 public:
  explicit MemFolder(const std::map<std::string, std::string>& files) : files_(files) {}
  [[nodiscard]] std::expected<std::vector<std::string>, io::Error> List() const override;
  [[nodiscard]] std::expected<std::shared_ptr<const io::StoredFile>, io::Error> Open(
      const std::string& name) const override;

 private:
  const std::map<std::string, std::string>& files_;
};

}  // namespace metasrv::sim
