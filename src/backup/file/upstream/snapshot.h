#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/file/upstream/read_failure.h"
#include "io/stored_files.h"
#include "sm/mem_store.h"
#include "sm/store.h"

namespace metasrv::backup {

// The state that databend-meta has left in a snapshot file (data version V004), as the rows that this program would
// have (sm/layout.h), read in place. Memory does not grow with it.
class UpstreamSnapshot final : public sm::Reader, public std::enable_shared_from_this<UpstreamSnapshot> {
 public:
  // Reads all of it. Errors: kIo; kCorrupt, kIncompatible with file, place and reason.
  [[nodiscard]] static std::expected<std::shared_ptr<const UpstreamSnapshot>, io::Error> Open(
      const std::string& name, std::shared_ptr<const io::StoredFile> file, OnReadFailure on_failure);

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;

  // Records and expiry entries.
  [[nodiscard]] std::uint64_t row_count() const { return row_count_; }

 private:
  class FileRows;
  class MergedRows;
  using Status = std::expected<void, io::Error>;

  Status ReadLayout();
  Status ReadSystemData(std::uint64_t begin, std::uint64_t bytes);
  Status ReadStatistics(std::uint64_t begin);
  Status CheckRows();
  [[nodiscard]] std::unexpected<io::Error> Damaged(const std::string& why) const;
  // A failed read is no damage, and stays as it is.
  [[nodiscard]] std::unexpected<io::Error> Damaged(const std::string& part, const io::Error& error) const;

  std::string name_;
  std::shared_ptr<const io::StoredFile> file_;
  OnReadFailure on_failure_;
  std::uint64_t blocks_end_ = 0;
  std::uint64_t announced_rows_ = 0;
  std::uint64_t row_count_ = 0;
  sm::PersistentMap others_;  // the rows that are no records and no expiry entries
};

// The newest of these file names that a finished snapshot can have; none when there is none.
[[nodiscard]] std::optional<std::string> NewestSnapshot(const std::vector<std::string>& names);

}  // namespace metasrv::backup
