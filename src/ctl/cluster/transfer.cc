#include "ctl/cluster/transfer.h"

#include <nlohmann/json.hpp>

#include "client/admin_client.h"
#include "common/parse.h"
#include "common/result.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kLeaderPollInterval = Duration::Millis(50);
constexpr Duration kTransferTimeout = Duration::Seconds(30);

}  // namespace

// The status is asked rather than the overview, because upstream has it too, and it does not wait for other members.
std::expected<std::uint64_t, std::string> AwaitNewLeader(const std::string& admin_address, std::uint64_t former,
                                                         const Backends& backends, const Terminal& terminal) {
  const nlohmann::json::json_pointer leader_name("/leader/name");
  client::AdminClient admin;
  for (const Instant end = terminal.clock.Now() + kTransferTimeout; terminal.clock.Now() < end;
       backends.sleep(kLeaderPollInterval)) {
    ASSIGN_OR_RETURN(const std::string body, admin.Get(admin_address, "/v1/cluster/status?probe=true"));
    const auto status = nlohmann::json::parse(body, nullptr, /*allow_exceptions=*/false);
    if (!status.contains(leader_name) || !status[leader_name].is_string()) continue;
    const auto leader = ParseNumber(status[leader_name].get<std::string>());
    if (leader && leader != former) return *leader;
  }
  return std::unexpected("no other node has taken over from node " + std::to_string(former) +
                         "; `databend-metactl status` says why");
}

}  // namespace metasrv::ctl
