#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/values/grants.h"

namespace metasrv::ctl {

// The references to other records in a record's value (metactl.md §6.7). They are small, however large the value is.
struct TenantValue {
  std::vector<std::uint64_t> ids;
  std::shared_ptr<const Grants> grants;  // set only for users and roles
  std::string error;                     // why the value is unreadable; empty if it was read
};

// Returns whether the value of such a key can refer to other records.
[[nodiscard]] bool HasTenantValue(std::string_view key);
[[nodiscard]] TenantValue ReadTenantValue(std::string_view key, std::string_view value);

}  // namespace metasrv::ctl
