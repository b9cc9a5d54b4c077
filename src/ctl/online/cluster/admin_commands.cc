#include <absl/strings/str_join.h>

#include <nlohmann/json.hpp>

#include "client/admin_client.h"
#include "common/escape.h"
#include "common/result.h"
#include "ctl/online/cluster/overview.h"
#include "ctl/online/cluster/result_json.h"
#include "ctl/online/cluster/transfer.h"
#include "ctl/online/commands.h"
#include "report/json.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// The JSON body of an admin answer.
std::expected<Json, std::string> AdminJson(const std::expected<std::string, std::string>& body) {
  if (!body) return std::unexpected(body.error());
  auto json = Json::parse(*body, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return std::unexpected("answer is not JSON: " + *body);
  return json;
}

// A transfer holds up writes until the leader gives up, so none is begun to a member that does not answer. Upstream's
// server has no overview to tell that.
CommandResult CheckSuccessor(const std::string& admin_address, std::uint64_t to) {
  const auto overview = ReadOverview(admin_address);
  const pb::Member* const member = overview ? overview->Find(to) : nullptr;
  if (member == nullptr || member->has_report() || member->runs_upstream()) return {};
  return std::unexpected("node " + std::to_string(to) + " cannot lead, because it does not answer: " +
                         member->silence() + "; start it, or choose another voter");
}

}  // namespace

std::expected<int, std::string> TransferLeader(const TransferLeaderCommand& command, const std::string& admin_address,
                                               const Backends& backends, const Terminal& terminal) {
  if (command.to) RETURN_IF_ERROR(CheckSuccessor(admin_address, *command.to));
  ASSIGN_OR_RETURN(const auto answer, RequestTransfer(admin_address, command.to, command.relays));
  // Scripts read the lines of upstream's refusal at a follower, so those are not indented like other errors.
  if (answer.status == 404 && !command.relays) {
    terminal.err << "Error: " << EscapeControls(client::StatusText(answer), LineFeeds::kKept) << std::endl;
    return 1;
  }
  ASSIGN_OR_RETURN(const auto transfer, AwaitTransfer(admin_address, answer, backends, terminal));
  if (command.json) {
    terminal.out << report::ToJson(transfer) << '\n';
    return 0;
  }
  terminal.out << "triggered leader transfer from " << transfer.from() << " to " << transfer.to() << ".\n"
               << "voter ids: [" << absl::StrJoin(transfer.voter_ids(), ", ") << "]\n";
  return 0;
}

CommandResult Execute(const TriggerSnapshotCommand& command, const std::string& admin_address,
                      const Terminal& terminal) {
  RETURN_IF_ERROR(client::AdminClient().Post(admin_address, "/v1/ctrl/trigger_snapshot?wait=true"));
  terminal.out << (command.json ? "{\"triggered\":true}\n" : "triggered snapshot successfully.\n");
  return {};
}

CommandResult Execute(const ConfirmMoveCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto json, AdminJson(client::AdminClient().Get(admin_address, "/v1/ctrl/confirm_move")));
  terminal.out << (command.json ? json.dump() : "confirmed the move; /v1/ready passes when the node serves.") << '\n';
  return {};
}

CommandResult Execute(const SetFeatureCommand& command, const std::string& admin_address, const Terminal& terminal) {
  std::string path = client::SetFeaturePath(command.feature, command.enable);
  if (command.relays) path += std::string("&") + kForwardParameter;
  ASSIGN_OR_RETURN(const auto json, AdminJson(client::AdminClient().Post(admin_address, path)));
  terminal.out << (command.json ? json.dump() : "set-feature: Done; features:\n" + json.dump(2)) << '\n';
  return {};
}

CommandResult Execute(const ListFeaturesCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto json, AdminJson(client::AdminClient().Get(admin_address, "/v1/features/list")));
  terminal.out << json.dump(command.json ? -1 : 2) << '\n';
  return {};
}

CommandResult Execute(const MetricsCommand& command, const std::string& admin_address, const Terminal& terminal) {
  const auto body = client::AdminClient().Get(admin_address, "/v1/metrics");
  if (!body) return std::unexpected("Failed to get metrics: Admin API error: " + body.error());
  terminal.out << (command.json ? MetricsJson(*body) : *body + '\n');
  return {};
}

}  // namespace metasrv::ctl
