#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "meta.pb.h"

namespace metasrv::ctl {

// The rules by which Databend names its keys (metactl.md §6.7).

// The tenant filter's decision about a record. kNone means that it is undecided.
enum class Mark : std::uint8_t { kNone, kKeep, kDrop };

[[nodiscard]] std::vector<std::string_view> SegmentsOf(std::string_view key);
// Escapes a name as Databend does in keys: each byte other than a letter, a digit or "_" becomes "%" and two hex
// digits.
[[nodiscard]] std::string EscapeSegment(std::string_view name);
// Returns whether the key is that of an id generator, which all tenants share.
[[nodiscard]] bool IsGeneratorKey(std::string_view key);
// Returns whether the key neither begins with `__fd_` nor contains a slash.
[[nodiscard]] bool HasNoPrefix(std::string_view key);
// Returns whether the record has the value of a load's deduplication label. The client chooses the key of a label.
[[nodiscard]] bool HasLabelValue(const meta::SeqV& record);

class Tenant {
 public:
  // `name` may be plain, or escaped as in keys.
  explicit Tenant(std::string name) : name_(std::move(name)), escaped_(EscapeSegment(name_)) {}

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] bool Is(std::string_view segment) const { return segment == name_ || segment == escaped_; }
  // Returns the mark that follows from the key alone, or kNone if it depends on other records.
  [[nodiscard]] Mark Classify(std::string_view key) const;
  // Returns the mark that a record gets if no tenant claims it, or kNone if the operator has to decide.
  [[nodiscard]] Mark DefaultMark(std::string_view key, const meta::SeqV& record) const;

 private:
  std::string name_;
  std::string escaped_;
};

// Returns the segment of `key` that names its tenant, or "" if no segment does.
[[nodiscard]] std::string_view TenantSegmentOf(std::string_view key);

}  // namespace metasrv::ctl
