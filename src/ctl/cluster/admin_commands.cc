#include <absl/strings/str_replace.h>

#include <nlohmann/json.hpp>

#include "client/admin_client.h"
#include "common/result.h"
#include "ctl/cli/commands.h"
#include "ctl/cluster/overview.h"
#include "ctl/cluster/result_json.h"
#include "ctl/cluster/transfer.h"

namespace metasrv::ctl {
namespace {

using Json = nlohmann::ordered_json;

// The JSON body of an admin answer.
std::expected<Json, std::string> AdminJson(const std::string& address, const std::string& path) {
  ASSIGN_OR_RETURN(auto body, client::AdminClient().Get(address, path));
  auto json = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded()) return std::unexpected("answer is not JSON: " + body);
  return json;
}

bool IsTransfer(const Json& json) {
  return json.is_object() && json.contains("from") && json["from"].is_number_unsigned() && json.contains("to") &&
         json["to"].is_number_unsigned() && json.contains("voter_ids") && json["voter_ids"].is_array();
}

// A transfer holds up writes until the leader gives up, so none is begun to a member that does not answer. Upstream's
// server has no overview to tell that.
CommandResult CheckSuccessor(const std::string& admin_address, std::uint64_t to) {
  const auto overview = ReadOverview(admin_address);
  const Member* const member = overview ? overview->Find(to) : nullptr;
  if (member == nullptr || member->answers || member->runs_upstream) return {};
  return std::unexpected("node " + std::to_string(to) + " cannot lead, because it does not answer: " +
                         member->why_not_ready + "; start it, or choose another voter");
}

}  // namespace

CommandResult Execute(const TransferLeaderCommand& command, const std::string& admin_address, const Backends& backends,
                      const Terminal& terminal) {
  if (command.to) RETURN_IF_ERROR(CheckSuccessor(admin_address, *command.to));
  const std::string query = command.to ? "?to=" + std::to_string(*command.to) : "";
  ASSIGN_OR_RETURN(const auto json, AdminJson(admin_address, "/v1/ctrl/trigger_transfer_leader" + query));
  if (!IsTransfer(json)) return std::unexpected("unexpected answer: " + json.dump());
  if (json["from"] != json["to"]) {
    ASSIGN_OR_RETURN(const std::uint64_t leader, AwaitNewLeader(admin_address, json["from"], backends, terminal));
    if (json["to"] != leader)
      return std::unexpected("node " + std::to_string(leader) + " has become the leader, not node " +
                             json["to"].dump());
  }
  if (command.json) {
    terminal.out << json.dump() << '\n';
    return {};
  }
  terminal.out << "triggered leader transfer from " << json["from"] << " to " << json["to"] << ".\n"
               << "voter ids: " << absl::StrReplaceAll(json["voter_ids"].dump(), {{",", ", "}}) << '\n';
  return {};
}

CommandResult Execute(const TriggerSnapshotCommand& command, const std::string& admin_address,
                      const Terminal& terminal) {
  RETURN_IF_ERROR(client::AdminClient().Get(admin_address, "/v1/ctrl/trigger_snapshot"));
  terminal.out << (command.json ? "{\"triggered\":true}\n" : "triggered snapshot successfully.\n");
  return {};
}

CommandResult Execute(const ConfirmMoveCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto json, AdminJson(admin_address, "/v1/ctrl/confirm_move"));
  terminal.out << (command.json ? json.dump() : "confirmed the move; /v1/ready passes when the node serves.") << '\n';
  return {};
}

CommandResult Execute(const SetFeatureCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto json, AdminJson(admin_address, client::SetFeaturePath(command.feature, command.enable)));
  terminal.out << (command.json ? json.dump() : "set-feature: Done; features:\n" + json.dump(2)) << '\n';
  return {};
}

CommandResult Execute(const ListFeaturesCommand& command, const std::string& admin_address, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto json, AdminJson(admin_address, "/v1/features/list"));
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
