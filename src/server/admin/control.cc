// The admin routes that act on the cluster. Runbooks search for their log lines (administration.md §5.2).
#include <algorithm>
#include <expected>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/join.h"
#include "common/refusals.h"
#include "server/admin/routes.h"
#include "server/api/call_error.h"
#include "server/archive/service.h"
#include "sm/later_operations.h"
#include "sm/read.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;
using net::HttpReply;
using net::JsonReply;
using Accepted = std::expected<void, std::string>;

std::vector<std::string> Features() {
  std::vector<std::string> names = {"dummy", "dummy_feature2"};
  std::ranges::move(sm::LaterOperations(), std::back_inserter(names));
  return names;
}

bool Has(const auto& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

// Formats `ids` as Rust's debug output does, to match upstream's messages.
std::string RustList(const NodeSet& ids) { return "[" + JoinIds(ids, ", ") + "]"; }

std::string RustOption(const std::optional<NodeId>& id) {
  return id ? "Some(" + std::to_string(id->value()) + ")" : "None";
}

std::string IdField(const AdminCall& call) { return "id=" + std::to_string(call.server.node.id().value()); }

// Returns an error message, with the remedy, if some member may lack the operation `name`. Returns nullopt if all
// members support it.
std::optional<std::string> WhyUnsupported(const std::vector<node::MemberReport>& members, const std::string& name) {
  for (const node::MemberReport& member : members) {
    const Json report = Json::parse(member.report.value_or(""), nullptr, false);
    if (report.is_object() && report.contains("operations") && Has(report["operations"], name)) continue;
    return "node " + std::to_string(member.id.value()) + " at " + member.address +
           (member.report ? " does not have the operation `" + name + "`: upgrade it first"
                          : " does not say whether it has the operation `" + name + "`: " + member.report.error());
  }
  return std::nullopt;
}

void WriteFeature(const AdminCall& call, const std::string& feature, bool enable) {
  pb::Command command;
  command.mutable_set_feature()->set_feature(feature);
  command.mutable_set_feature()->set_enable(enable);
  call.server.node.WriteHere(std::move(command), [call](const node::Outcome& result) {
    if (result.ok()) return ListFeatures(call);
    if (!result.lacks_leader()) return call.answer({500, "Failed to set feature: " + result.reply.detail()});
    call.answer({404, "This node is not leader, cannot set feature; " + IdField(call) +
                          "; current_leader=" + RustOption(call.server.node.leader())});
  });
}

HttpReply ToHttp(const node::TransferReply& reply) {
  const std::string to = reply.to ? std::to_string(reply.to->value()) : "";
  switch (reply.status) {
    case node::TransferStatus::kStarted: break;
    case node::TransferStatus::kNotLeader:
      return {404, std::string(kTransferNeedsLeader) + "id=" + std::to_string(reply.from.value()) +
                       "\ncurrent_leader=" + RustOption(reply.leader) + "\nvoter_ids=" + RustList(reply.voters)};
    case node::TransferStatus::kNotVoter:
      return {400, "node " + to + " can not lead: it is not a voter, or about to be removed; choose one of voter_ids=" +
                       RustList(reply.voters)};
    case node::TransferStatus::kInProgress:
      return {500, "leadership is being handed to another node; look at /v1/cluster/status and try again"};
  }
  Json voters = Json::array();
  for (const NodeId id : reply.voters) voters.push_back(id.value());
  return JsonReply(Json{{"from", reply.from.value()}, {"to", reply.to->value()}, {"voter_ids", voters}}.dump());
}

}  // namespace

void TriggerSnapshot(const AdminCall& call) {
  call.server.node.TriggerSnapshot();
  call.answer(JsonReply("null"));
}

// Answers when the leader has accepted the request. The leader's `is_full_backup_ordered` shows when the backup is
// done.
void TriggerBackup(const AdminCall& call) {
  if (call.server.archive == nullptr) return call.answer({409, "this node has no archive: set `backup.url`"});
  const std::optional<NodeId> leader = call.server.node.leader();
  if (!leader) return call.answer({409, "the cluster has no leader, and only a leader takes backups"});
  pb::OrderRequest request;
  request.set_take_full_backup(true);
  call.server.node.Order(*leader, request, [answer = call.answer, leader](const Accepted& accepted) {
    if (accepted) return answer(JsonReply(Json{{"leader", leader->value()}}.dump()));
    answer({409, "node " + std::to_string(leader->value()) + " has not accepted the request: " + accepted.error()});
  });
}

// Answers when the transfer has begun, not when it is done (administration.md §2.5).
void TransferLeader(const AdminCall& call) {
  Logger& log = call.server.platform.log();
  const auto number = call.Number("to");
  const auto to = number ? std::optional(NodeId(*number)) : std::nullopt;
  if (const auto text = call.Text("to"); text && !to) {
    log.Warn("trigger_transfer_leader: `to=" + *text + "` is not the id of a node and was ignored");
  }
  log.Info(IdField(call) + " Received trigger_transfer_leader request: to=" + RustOption(to));
  const node::TransferReply reply = call.server.node.TransferLeadership(to);
  const HttpReply http = ToHttp(reply);
  if (reply.status == node::TransferStatus::kStarted) {
    log.Info(IdField(call) + " Begin to transfer leadership to node: " + std::to_string(reply.to->value()));
  } else {
    std::string line = http.body;
    std::ranges::replace(line, '\n', ' ');
    log.Warn(IdField(call) + " " + line);
  }
  call.answer(http);
}

// Serves the buttons of the cluster page: member `id` takes a snapshot, or becomes the leader.
void ControlMember(const AdminCall& call) {
  if (!call.server.options.control_refusal.empty()) return call.answer({403, call.server.options.control_refusal});
  const auto id = call.Number("id");
  const auto what = call.Text("order");
  if (!id || (what != "snapshot" && what != "lead")) {
    return call.answer({400, "the query needs id=<node id> and order=snapshot or order=lead"});
  }
  pb::OrderRequest request;
  if (what == "lead") {
    request.set_hand_over_to(*id);
  } else {
    request.set_take_snapshot(true);
  }
  const std::optional<NodeId> at = what == "lead" ? call.server.node.leader() : NodeId(*id);
  if (!at) return call.answer({409, "there is no leader that could transfer leadership"});
  const std::string line = "Received order for node " + std::to_string(*id) + " through the page: " + *what;
  call.server.node.Order(*at, request, [call, line](const Accepted& accepted) {
    if (!accepted) return call.answer({409, accepted.error()});
    call.server.platform.log().Info(line);
    call.answer(JsonReply("null"));
  });
}

// Answers when the removal is committed.
void RemoveMember(const AdminCall& call) {
  const auto id = call.Number("id");
  if (!id) return call.answer({400, "the query needs id=<node id>"});
  pb::ForwardRequest request;
  request.mutable_leave()->set_node_id(*id);
  request.set_hops(1);
  call.server.node.Forward(std::move(request), [answer = call.answer, id](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK)
      return answer({reply.error() == pb::FORWARD_REFUSED ? 409 : 503, reply.detail()});
    Json result = {{"removed", *id}};
    if (reply.was_no_member()) result["warning"] = "node " + std::to_string(*id) + " was not a member";
    answer(JsonReply(result.dump()));
  });
}

// Makes this node the only voter, as the last resort after a lost quorum (lost-quorum.md). The caller confirms by
// passing the node's own id.
void ForceSingleVoter(const AdminCall& call) {
  const std::string id = std::to_string(call.server.node.id().value());
  if (call.Text("id") != id) {
    return call.answer(
        {400, "this gives up all other voters for good; confirm it with id=" + id + ", the id of this node"});
  }
  const auto force = [&node = call.server.node, answer = call.answer, id](const Accepted& checked) {
    if (!checked) {
      return answer({.status = 409,
                     .body = "refused: " + checked.error() + ". To go on without them, add discard_archived=true",
                     .header = kDiscardsArchivedLine});
    }
    node.ForceSingleVoter([answer, id](const Accepted& forced) {
      answer(forced ? JsonReply(R"({"single_voter":)" + id + "}") : HttpReply{409, "refused: " + forced.error()});
    });
  };
  // A node that has a leader skips the check against the archive, because it refuses the request anyway.
  const bool checks = call.server.archive != nullptr && call.Text("discard_archived") != "true" &&
                      !call.server.node.raft().LeaderIsFresh();
  if (checks) {
    call.server.archive->CheckLogCoversArchive(force);
  } else {
    force({});
  }
}

void ConfirmMove(const AdminCall& call) {
  call.server.node.ConfirmMove([answer = call.answer](const Accepted& confirmed) {
    answer(confirmed ? JsonReply(R"({"confirmed":true})") : HttpReply{409, "refused: " + confirmed.error()});
  });
}

// Reads the enabled features in the background, because their rows may be on disk.
void ListFeatures(const AdminCall& call) {
  const auto local = call.server.node.LocalState();
  if (!local) return call.answer({503, ErrorOfState(local.error()).text});
  call.AnswerInBackground([state = *local] {
    return JsonReply(Json{{"features", Features()}, {"enabled", sm::ReadFeatures(*state)}}.dump());
  });
}

void SetFeature(const AdminCall& call) {
  const std::string feature = call.Text("feature").value_or("");
  const std::string enable = call.Text("enable").value_or("");
  if (!Has(Features(), feature) || (enable != "true" && enable != "false")) {
    return call.answer({400, "'feature' and 'enable' query parameters are required"});
  }
  node::Node& node = call.server.node;
  Logger& log = call.server.platform.log();
  log.Info(IdField(call) + " Received set_feature request: feature=" + feature + ", enable=" + enable);
  if (node.leader() == node.id()) log.Info(IdField(call) + " Begin to set feature: " + feature + " to " + enable);
  if (enable == "false" || !Has(sm::LaterOperations(), feature)) return WriteFeature(call, feature, enable == "true");
  node.AskMembers(node::ReportDetail::kFull, [call, feature](const std::vector<node::MemberReport>& members) {
    if (auto reason = WhyUnsupported(members, feature)) return call.answer({409, *std::move(reason)});
    WriteFeature(call, feature, true);
  });
}

}  // namespace metasrv::server
