#pragma once

#include <array>
#include <string>
#include <vector>

#include "ctl/init/node_config.h"

namespace metasrv::ctl {

// The members' configurations before a running cluster is secured, and after each of the three rounds that secure it.
// Each round is one rolling restart, during which nodes and clients of two consecutive stages must work together:
//
//   1. The nodes accept TLS, the raft secret and logins, and still admit callers without them.
//   2. The nodes use TLS and the secret among themselves.
//   3. The nodes require TLS, the secret and logins.
using SecuringStages = std::array<std::vector<NodeConfig>, 4>;

// A round adds only what a member lacks, so it keeps the operator's own certificates and logins, and changes nothing
// when it is repeated. Round 1 also adds the archive at `backup_url`, unless that is empty, and replaces `single` by
// `join`.
[[nodiscard]] SecuringStages PlanSecuring(const std::vector<NodeConfig>& members, const std::string& backup_url);

}  // namespace metasrv::ctl
