#include "sim/cluster/control.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/check.h"

namespace metasrv::sim {

std::optional<ControlRequest> ControlRequestOf(const std::string& target) {
  using enum ControlRequest::Action;
  std::map<std::string, std::string> query;
  for (const auto part : absl::StrSplit(target, absl::ByAnyChar("?&"))) query.insert(absl::StrSplit(part, '='));
  const auto request = [&](ControlRequest::Action action, const char* node_parameter = "id") {
    std::uint64_t id = 0;
    const bool has_id = absl::SimpleAtoi(query[node_parameter], &id);
    return ControlRequest{action, has_id ? std::optional(NodeId(id)) : std::nullopt, query["feature"], target};
  };
  const std::string path = target.substr(0, target.find('?'));
  if (path == "/v1/ctrl/trigger_snapshot") return request(query["wait"] == "true" ? kCompleteSnapshot : kBeginSnapshot);
  if (path == "/v1/ctrl/trigger_backup") return request(kFullBackup);
  if (path == "/v1/ctrl/trigger_transfer_leader") return request(kTransfer, "to");
  if (path == "/v1/ctrl/member") return request(query["order"] == "lead" ? kTransfer : kBeginSnapshot);
  if (path == "/v1/ctrl/remove_member") return request(kRemove);
  if (path == "/v1/ctrl/force_single_voter") return request(kForceSingleVoter);
  if (path == "/v1/ctrl/confirm_move") return request(kConfirmMove);
  if (path == "/v1/features/set") return request(query["enable"] == "true" ? kEnableFeature : kDisableFeature);
  CHECK(!path.starts_with("/v1/ctrl/"));  // A new route needs a rule in the ControlChecker.
  return std::nullopt;
}

std::optional<ControlRequest> ControlRequestOf(const pb::ForwardRequest& request) {
  using enum ControlRequest::Action;
  const auto of = [&](ControlRequest::Action action, std::optional<NodeId> node) {
    return ControlRequest{.action = action, .node = node, .text = request.ShortDebugString()};
  };
  if (request.has_join()) return of(kJoin, NodeId(request.join().node_id()));
  if (request.has_leave()) return of(kRemove, NodeId(request.leave().node_id()));
  if (request.control().has_transfer_to()) return of(kTransfer, NodeId(request.control().transfer_to()));
  if (request.control().has_transfer_to_next()) return of(kTransfer, std::nullopt);
  CHECK(!request.has_control());
  return std::nullopt;
}

ControlAnswer ControlAnswerOf(int status, const std::string& body) {
  using enum ControlAnswer::Outcome;
  if (status != 200) return {status / 100 == 4 ? kRefused : kUnknown};
  const auto json = nlohmann::json::parse(body);
  if (!json.contains("to")) return {kDone};
  return {kDone, NodeId(json.at("to").get<std::uint64_t>())};
}

ControlAnswer ControlAnswerOf(const pb::ForwardReply& reply) {
  using enum ControlAnswer::Outcome;
  if (reply.error() != pb::FORWARD_OK) return {reply.error() == pb::FORWARD_REFUSED ? kRefused : kUnknown};
  return {kDone, reply.has_successor() ? std::optional(NodeId(reply.successor())) : std::nullopt};
}

}  // namespace metasrv::sim
