#include "ctl/online/cluster/transfer.h"

#include <absl/strings/str_join.h>
#include "client/admin_client.h"
#include "common/parse.h"
#include "common/result.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

constexpr Duration kLeaderPollInterval = Duration::Millis(50);
constexpr Duration kTransferTimeout = Duration::Seconds(30);

// The status is asked rather than the overview, because upstream has it too, and it does not wait for other members.
std::expected<std::uint64_t, std::string> AwaitNewLeader(const std::string& admin_address, std::uint64_t former,
                                                         const Backends& backends, const Terminal& terminal) {
  client::AdminClient admin;
  for (const Instant end = terminal.clock.Now() + kTransferTimeout; terminal.clock.Now() < end;
       backends.sleep(kLeaderPollInterval)) {
    ASSIGN_OR_RETURN(const std::string body, admin.Get(admin_address, "/v1/cluster/status?probe=true"));
    pb::StatusProbe status;
    const auto leader = report::ParseJson(body, status) ? ParseNumber(status.leader().name()) : std::nullopt;
    if (leader && leader != former) return *leader;
  }
  return std::unexpected("no other node has taken over from node " + std::to_string(former) +
                         "; `databend-metactl status` says why");
}

}  // namespace

std::expected<io::HttpResponse, std::string> RequestTransfer(const std::string& admin_address,
                                                             std::optional<std::uint64_t> to, bool relays) {
  std::vector<std::string> query;
  if (to) query.push_back("to=" + std::to_string(*to));
  if (relays) query.emplace_back(kForwardParameter);
  const std::string path =
      "/v1/ctrl/trigger_transfer_leader" + ((query.empty() ? "" : "?") + absl::StrJoin(query, "&"));
  return client::AdminClient().Submit(admin_address, path);
}

std::expected<pb::Transfer, std::string> AwaitTransfer(const std::string& admin_address, const io::HttpResponse& answer,
                                                       const Backends& backends, const Terminal& terminal) {
  if (answer.status / 100 != 2) return std::unexpected(client::StatusText(answer));
  pb::Transfer transfer;
  if (!report::ParseJson(answer.body, transfer) || !transfer.has_from())
    return std::unexpected("unexpected answer: " + answer.body);
  if (transfer.has_to() && transfer.to() == transfer.from()) return transfer;
  ASSIGN_OR_RETURN(const std::uint64_t leader, AwaitNewLeader(admin_address, transfer.from(), backends, terminal));
  if (transfer.has_to() && transfer.to() != leader) {
    return std::unexpected("node " + std::to_string(leader) + " has become the leader, not node " +
                           std::to_string(transfer.to()));
  }
  transfer.set_to(leader);
  return transfer;
}

}  // namespace metasrv::ctl
