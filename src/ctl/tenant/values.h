#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/values/grants.h"

namespace metasrv::ctl {

// What a record's value says about other records (metactl.md §4.15): little, however large the value is.
struct TenantValue {
  std::vector<std::uint64_t> ids;
  std::shared_ptr<const Grants> grants;  // of users and roles
  std::string error;                     // why it can not be read; empty: it can
};

// False: the value says nothing, whatever it is.
[[nodiscard]] bool HasTenantValue(std::string_view key);
[[nodiscard]] TenantValue ReadTenantValue(std::string_view key, std::string_view value);

}  // namespace metasrv::ctl
