#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "ctl/offline/catalog/keys.h"
#include "meta.pb.h"

namespace metasrv::ctl {

// The tenant filter's decision about a record.
enum class Mark : std::uint8_t {
  kNone,  // undecided
  kKeep,
  kDrop,
  kKeepIfAlone,  // only a default mark: kept if the backup has no other tenant, and otherwise undecided
};

// The tenant that `filter-tenant` keeps (metactl.md §6.7).
class Tenant {
 public:
  // `name` may be plain, or escaped as in keys.
  explicit Tenant(std::string name) : name_(std::move(name)), escaped_(EscapeSegment(name_)) {}

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] bool Is(std::string_view segment) const { return segment == name_ || segment == escaped_; }
  // Returns the mark that follows from the key alone, or kNone if it depends on other records.
  [[nodiscard]] Mark Classify(const DatabendKey& key) const;
  // Returns the mark that a record gets if no tenant claims it, or kNone if the operator has to decide.
  [[nodiscard]] Mark DefaultMark(std::string_view key, const meta::SeqV& record) const;

 private:
  std::string name_;
  std::string escaped_;
};

}  // namespace metasrv::ctl
