#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/access/policy.h"
#include "server/top_service/summary.h"
#include "sm/store.h"

namespace metasrv::server::top {

enum class KeyNames : std::uint8_t { kHidden, kShown };

// Returns the body of /v1/cluster/top and /v1/cluster/top/keys (docs/reference/top.md), which adds up the summaries of
// `members`. The gate has already admitted the caller. `setup` and `role` only serve to tell the caller how to get the
// key names. The names of tables come from `state`, which may be null.
[[nodiscard]] std::string ClusterJson(const std::vector<MemberSummary>& members, KeyNames names,
                                      const access::Setup& setup, access::Role role = access::Role::kNone,
                                      const sm::Reader* state = nullptr);

}  // namespace metasrv::server::top
