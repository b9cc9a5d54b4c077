#include "server/api/cluster_change.h"

#include <variant>

#include "sm/message_fields.h"

namespace metasrv::server {
namespace {

std::string JoinText(std::uint64_t node, const Endpoint& address) {
  return "join node=" + std::to_string(node) + " at=" + ToString(address);
}

std::string LeaveText(std::uint64_t node) { return "leave node=" + std::to_string(node); }

std::optional<std::string> ChangeIn(const pb::Command& command) {
  if (command.has_add_node()) return "add-node node=" + std::to_string(command.add_node().node_id());
  if (command.has_remove_node()) return "remove-node node=" + std::to_string(command.remove_node().node_id());
  if (!command.has_set_feature()) return std::nullopt;
  return "set-feature enable=" + std::string(command.set_feature().enable() ? "true" : "false") +
         " feature=" + command.set_feature().feature();
}

std::string ControlText(const pb::Control& control) {
  if (control.has_take_snapshot()) return "trigger-snapshot";
  if (control.has_take_full_backup()) return "trigger-backup";
  return control.has_transfer_to() ? "transfer-leader to=" + std::to_string(control.transfer_to()) : "transfer-leader";
}

std::optional<std::string> ChangeIn(const pb::ForwardRequest& request) {
  if (request.has_control()) return ControlText(request.control());
  if (request.has_leave()) return LeaveText(request.leave().node_id());
  if (!request.has_join()) return ChangeIn(request.write());
  const pb::JoinRequest& join = request.join();
  if (join.asks_last_removal()) return std::nullopt;
  return JoinText(join.node_id(), {join.host(), static_cast<std::uint16_t>(join.port())});
}

// Returns whether `is_match(field, bytes)` holds for any length-delimited field of `message`.
template <class IsMatch>
bool AnyField(std::string_view message, IsMatch is_match) {
  bool is_found = false;
  sm::ReadFields(message, [&](int field, std::string_view bytes) {
    is_found = is_match(field, bytes);
    return !is_found;
  });
  return is_found;
}

// A cheap filter on the wire format. Nearly all calls are writes of keys, and parsing those twice would be too costly.
bool MayChangeCluster(std::string_view request) {
  return AnyField(request, [](int field, std::string_view body) {
    if (field == pb::ForwardRequest::kJoinFieldNumber || field == pb::ForwardRequest::kLeaveFieldNumber ||
        field == pb::ForwardRequest::kControlFieldNumber)
      return true;
    return field == pb::ForwardRequest::kWriteFieldNumber && AnyField(body, [](int command, std::string_view) {
             return command == pb::Command::kAddNodeFieldNumber || command == pb::Command::kRemoveNodeFieldNumber ||
                    command == pb::Command::kSetFeatureFieldNumber;
           });
  });
}

}  // namespace

std::optional<std::string> ClusterChangeIn(const json::ForwardRequest& request) {
  if (const auto* join = std::get_if<json::Join>(&request.body)) return JoinText(join->node_id.value(), join->endpoint);
  if (const auto* leave = std::get_if<json::Leave>(&request.body)) return LeaveText(leave->node_id.value());
  const auto* command = std::get_if<pb::Command>(&request.body);
  return command == nullptr ? std::nullopt : ChangeIn(*command);
}

std::optional<PeerChange> ClusterChangeIn(std::string_view peer_frame) {
  const auto may_change_cluster = [](int field, std::string_view data) {
    return field == pb::PeerFrame::kDataFieldNumber && MayChangeCluster(data);
  };
  if (!AnyField(peer_frame, may_change_cluster)) return std::nullopt;
  pb::PeerFrame frame;
  pb::ForwardRequest request;
  const bool is_parsed = frame.ParseFromArray(peer_frame.data(), static_cast<int>(peer_frame.size())) &&
                         request.ParseFromString(frame.data());
  const auto text = is_parsed ? ChangeIn(request) : std::nullopt;
  if (!text) return std::nullopt;
  const pb::Caller& caller = request.caller();
  return PeerChange{*text + (request.has_caller() ? " caller=" + caller.address() : ""), caller};
}

}  // namespace metasrv::server
