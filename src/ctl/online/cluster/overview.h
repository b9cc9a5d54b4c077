#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "ctl/online/cluster/choice.h"
#include "report/member.h"

// Reads one node's overview of its cluster.
namespace metasrv::ctl {

struct Overview {
  std::string admin_address;
  pb::Overview message;  // without its members
  // A process that answers at a member's address but belongs to another cluster counts as silent.
  report::Members members = {};
  std::optional<std::uint64_t> leader = {};  // the one with the highest term, if any has answered
  Membership membership = {};                // as the leader has it, or else the node that was asked

  // Returns null if `id` is not a member.
  [[nodiscard]] const pb::Member* Find(std::uint64_t id) const;
};

[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const std::string& admin_address);
// Asks any member of the cluster of `node`. Requires: `node` has answered.
[[nodiscard]] std::expected<Overview, std::string> ReadOverview(const Probe& node);

// Returns an empty text if the member is ready.
[[nodiscard]] std::string WhyNotReady(const pb::Member& member);

// Returns an address at which this very member answers: one of the command's, or one at its advertised host.
[[nodiscard]] std::expected<std::string, std::string> AdminAddressOf(const pb::Member& member, const Overview& overview,
                                                                     const Via& via);

}  // namespace metasrv::ctl
