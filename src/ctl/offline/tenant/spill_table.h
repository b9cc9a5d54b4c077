#pragma once

#include <cstddef>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "restore/temp_state.h"

namespace metasrv::ctl {

// An ordered map that starts in memory, and spills to a temporary store on disk when it outgrows `memory_bytes`.
class SpillTable {
 public:
  using Open = std::function<std::expected<std::unique_ptr<restore::TempState>, restore::Failure>()>;
  using Visitor = std::function<void(std::string_view rest_of_key, std::string_view value)>;

  SpillTable(Open open, std::size_t memory_bytes) : open_(std::move(open)), memory_bytes_(memory_bytes) {}

  void Put(std::string key, std::string value);
  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const;
  // Visits the keys with `prefix` in ascending order. `visit` may write, but may or may not see its own writes.
  void ForEach(const std::string& prefix, const Visitor& visit) const;

  // After a failure, writes have no effect.
  [[nodiscard]] const std::optional<restore::Failure>& failure() const { return failure_; }

 private:
  using Page = std::vector<std::pair<std::string, std::string>>;

  // Appends some of the rows in [from, end) to `page`, and returns the key of the next one.
  [[nodiscard]] std::optional<std::string> ReadPage(const std::string& from, const std::string& end, Page& page) const;
  void Spill();

  const Open open_;
  const std::size_t memory_bytes_;
  std::size_t held_bytes_ = 0;
  std::map<std::string, std::string, std::less<>> memory_;  // empty once `disk_` is set
  std::unique_ptr<restore::TempState> disk_;
  std::optional<restore::Failure> failure_;
};

}  // namespace metasrv::ctl
