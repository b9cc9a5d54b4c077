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

// Writes what databend-meta writes to its data directory (data version V004), for tests of those who read it.

// One record of its log, with its checksum. `values`: MessagePack, with the marks of optional ones.
[[nodiscard]] std::string UpstreamRecord(std::uint32_t type, std::string_view values);
[[nodiscard]] std::string UpstreamLogName(std::uint64_t begin);
// A snapshot file with the rows of `blocks`, each behind their number; `user_data` is JSON.
[[nodiscard]] std::string UpstreamSnapshotFile(const std::vector<std::string>& blocks, std::uint64_t row_count,
                                               std::string_view user_data);

struct UpstreamShape {
  std::size_t records_per_file = 100;
  std::size_t rows_per_block = 100;
  // So many entries of another leader come before each entry of the backup, and are removed again.
  std::size_t removed_entries = 0;
};

// Names and bytes of the files in its two directories.
struct UpstreamFiles {
  std::map<std::string, std::string> log;
  std::map<std::string, std::string> snapshots;
};

// A directory with the content of a backup, which is whole and canonical.
[[nodiscard]] UpstreamFiles UpstreamDirectoryOf(const std::vector<std::string>& backup, const UpstreamShape& shape);

// Files in memory.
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
