#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup/upstream/read_failure.h"
#include "io/stored_files.h"
#include "sm/mem_store.h"
#include "sm/store.h"

namespace metasrv::backup {

// Reads an upstream snapshot file (data version V004) in place, and presents it as the rows of this program's state
// (sm/layout.h), for an export or a takeover. Memory does not grow with the snapshot.
class UpstreamSnapshot final : public sm::Reader, public std::enable_shared_from_this<UpstreamSnapshot> {
 public:
  // Reads and verifies the whole file. Errors: kIo; kCorrupt or kIncompatible with the file, the location and the
  // reason.
  [[nodiscard]] static std::expected<std::shared_ptr<const UpstreamSnapshot>, io::Error> Open(
      const std::string& name, std::shared_ptr<const io::StoredFile> file, OnReadFailure on_failure);

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override;
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override;

  // Returns the number of records and expiry entries.
  [[nodiscard]] std::uint64_t row_count() const { return row_count_; }

 private:
  class FileRows;
  class MergedRows;
  using Status = std::expected<void, io::Error>;

  Status ReadLayout();
  Status ReadSystemData(std::uint64_t begin, std::uint64_t bytes);
  Status ReadStatistics(std::uint64_t begin);
  Status CheckRows();
  // Adds the name of the file to `error`.
  [[nodiscard]] std::unexpected<io::Error> Refusal(io::Error error) const;
  [[nodiscard]] std::unexpected<io::Error> Corruption(const std::string& why) const;
  // Adds the names of the file and of `part` to a kCorrupt error. Any other error is returned unchanged.
  [[nodiscard]] std::unexpected<io::Error> Corruption(const std::string& part, const io::Error& error) const;

  std::string name_;
  std::shared_ptr<const io::StoredFile> file_;
  OnReadFailure on_failure_;
  std::uint64_t blocks_end_ = 0;
  std::uint64_t announced_rows_ = 0;  // the row count that the file's statistics state
  std::uint64_t row_count_ = 0;
  sm::PersistentMap system_rows_;  // the rows other than records and expiry entries
};

// Returns the newest of the `names` that denote a finished snapshot, or nullopt if there is none.
[[nodiscard]] std::optional<std::string> NewestSnapshot(const std::vector<std::string>& names);

}  // namespace metasrv::backup
