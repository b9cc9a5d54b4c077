// The admin routes that act on the cluster. Runbooks search for their log lines (administration.md §5.2).
#include <absl/strings/str_replace.h>
#include <algorithm>
#include <expected>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/join.h"
#include "common/refusals.h"
#include "report/json.h"
#include "server/admin/routes.h"
#include "server/api/call_error.h"
#include "server/archive_service/service.h"
#include "sm/later_operations.h"
#include "sm/read.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;
using net::HttpReply;
using net::JsonReply;
using Accepted = std::expected<void, std::string>;

constexpr Duration kFlushPollInterval = Duration::Millis(10);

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

std::string TokenField(const AdminCall& call) { return "token name: " + (call.has_token ? call.user : "-"); }

// Returns whether anybody on the network could have made the call.
bool IsAnonymous(const AdminCall& call) {
  return call.role != access::Role::kReadWrite && !call.server.options.control_refusal.empty();
}

// Returns an error message, with the remedy, if some member may lack the operation `name`. Returns nullopt if all
// members support it.
std::optional<std::string> WhyUnsupported(const report::Members& members, const std::string& name) {
  for (const pb::Member& member : members) {
    if (Has(member.report().operations(), name)) continue;
    return "node " + std::to_string(member.id()) + " at " + member.address() +
           (member.has_report() ? " does not have the operation `" + name + "`: upgrade it first"
                                : " does not say whether it has the operation `" + name + "`: " + member.silence());
  }
  return std::nullopt;
}

enum class Relay : std::uint8_t { kNever, kIfNeeded };

// Upstream's routes answer 404 at a follower, unless the caller asks for more.
Relay RelayOf(const AdminCall& call) { return call.Text("forward") == "true" ? Relay::kIfNeeded : Relay::kNever; }

// The one path of a request that the gate has authorized and audited: it runs here, or at the member that must run it.
// That member authorizes and audits it again, by its caller.
void Submit(const AdminCall& call, pb::ForwardRequest request, Relay relay,
            std::function<void(pb::ForwardReply)> done) {
  request.set_hops(relay == Relay::kIfNeeded ? 1 : 0);
  pb::Caller& caller = *request.mutable_caller();
  caller.set_login(call.user);
  caller.set_address(call.request.peer);
  // The gate admits a removal only from a caller that the raft port would serve.
  caller.set_is_anonymous(!request.has_leave() && IsAnonymous(call));
  call.server.node.Forward(std::move(request), std::move(done));
}

bool LacksLeader(const pb::ForwardReply& reply) {
  return reply.error() == pb::FORWARD_NO_LEADER || reply.error() == pb::FORWARD_TOO_MANY_HOPS;
}

// A status of 4xx says that nothing has happened, which is not known of a request whose answer was lost.
int StatusOfFailure(const pb::ForwardReply& reply) { return reply.error() == pb::FORWARD_UNKNOWN ? 503 : 409; }

void WriteFeature(const AdminCall& call, const std::string& feature, bool enable) {
  pb::ForwardRequest request;
  request.mutable_write()->mutable_set_feature()->set_feature(feature);
  request.mutable_write()->mutable_set_feature()->set_enable(enable);
  Submit(call, std::move(request), RelayOf(call), [call](const pb::ForwardReply& reply) {
    // The read makes a follower list what the leader has just applied.
    if (reply.error() == pb::FORWARD_OK)
      return call.server.node.Read([call](const auto& /*view*/) { ListFeatures(call); });
    if (!LacksLeader(reply)) return call.answer({500, "Failed to set feature: " + reply.detail()});
    call.answer({404, "This node is not leader, cannot set feature; " + IdField(call) +
                          "; current_leader=" + RustOption(call.server.node.leader())});
  });
}

HttpReply TransferReply(const AdminCall& call, NodeId from, std::optional<std::uint64_t> to,
                        const pb::ForwardReply& reply) {
  const node::Node& node = call.server.node;
  const NodeSet voters = node.raft().membership().Voters();
  if (LacksLeader(reply) && RelayOf(call) == Relay::kNever) {
    return {404, "This node is not leader, can not transfer leadership;\n" + IdField(call) +
                     "\ncurrent_leader=" + RustOption(node.leader()) + "\nvoter_ids=" + RustList(voters)};
  }
  if (reply.error() == pb::FORWARD_REFUSED) return {400, reply.detail()};
  if (reply.error() != pb::FORWARD_OK) return {reply.error() == pb::FORWARD_IN_PROGRESS ? 500 : 503, reply.detail()};
  pb::Transfer transfer;
  transfer.set_from(from.value());
  if (to || reply.has_successor()) transfer.set_to(to.value_or(reply.successor()));
  for (const NodeId id : voters) transfer.add_voter_ids(id.value());
  return JsonReply(report::ToJson(transfer));
}

void AnswerWhenDurable(const AdminCall& call, LogIndex end) {
  const node::NodeStatus status = call.server.node.status();
  if (EndOf(status.snapshot) >= end) return call.answer(JsonReply("null"));
  if (status.stopped) return call.answer({503, "this node has stopped before its snapshot was known to be complete"});
  if (!status.flushing)
    return call.answer({409, "this node cannot take a snapshot now; `databend-metactl status --check` says why"});
  Platform& platform = call.server.platform;
  platform.loop().RunAt(platform.clock().Now() + kFlushPollInterval, [call, end] { AnswerWhenDurable(call, end); });
}

}  // namespace

void TriggerSnapshot(const AdminCall& call) {
  node::Node& node = call.server.node;
  call.server.platform.log().Info(IdField(call) + " Received trigger_snapshot request, " + TokenField(call));
  const LogIndex end = call.Text("wait") == "true" ? EndOf(node.status().last_applied) : LogIndex();
  pb::ForwardRequest request;
  request.mutable_control()->set_take_snapshot(true);
  request.mutable_control()->set_member(node.id().value());
  Submit(call, std::move(request), Relay::kNever, [call, end](const pb::ForwardReply& reply) {
    if (reply.error() == pb::FORWARD_OK) return AnswerWhenDurable(call, end);
    call.answer({409, "this node cannot take a snapshot now: " + reply.detail()});
  });
}

// Answers when the leader has accepted the request. The leader's `is_full_backup_ordered` shows when the backup is
// done.
void TriggerBackup(const AdminCall& call) {
  if (call.server.archive == nullptr) return call.answer({409, "this node has no archive: set `backup.url`"});
  const std::optional<NodeId> leader = call.server.node.leader();
  if (!leader) return call.answer({409, "the cluster has no leader, and only a leader takes backups"});
  pb::ForwardRequest request;
  request.mutable_control()->set_take_full_backup(true);
  Submit(call, std::move(request), Relay::kIfNeeded, [answer = call.answer, leader](const pb::ForwardReply& reply) {
    if (reply.error() == pb::FORWARD_OK) return answer(JsonReply(Json{{"leader", leader->value()}}.dump()));
    answer({StatusOfFailure(reply), "the leader has not confirmed the request: " + reply.detail()});
  });
}

// Answers when the transfer has begun, not when it is done (administration.md §2.5).
void TransferLeader(const AdminCall& call) {
  Logger& log = call.server.platform.log();
  const auto to = call.Number("to");
  if (const auto text = call.Text("to"); text && !to) {
    log.Warn("trigger_transfer_leader: `to=" + *text + "` is not the id of a node and was ignored");
  }
  log.Info(IdField(call) + " Received trigger_transfer_leader request: to=" +
           RustOption(to ? std::optional(NodeId(*to)) : std::nullopt) + ", " + TokenField(call));
  pb::ForwardRequest request;
  to ? request.mutable_control()->set_transfer_to(*to) : request.mutable_control()->set_transfer_to_next(true);
  const NodeId from = call.server.node.leader().value_or(NodeId());
  Submit(call, std::move(request), RelayOf(call), [call, from, to, &log](const pb::ForwardReply& reply) {
    const HttpReply http = TransferReply(call, from, to, reply);
    if (reply.error() != pb::FORWARD_OK) log.Warn(IdField(call) + " " + absl::StrReplaceAll(http.body, {{"\n", " "}}));
    call.answer(http);
  });
}

// Member `id` takes a snapshot, or becomes the leader. The button of the cluster page uses this route.
void ControlMember(const AdminCall& call) {
  if (IsAnonymous(call)) return call.answer({403, call.server.options.control_refusal});
  const auto id = call.Number("id");
  const auto what = call.Text("order");
  if (!id || (what != "snapshot" && what != "lead")) {
    return call.answer({400, "the query needs id=<node id> and order=snapshot or order=lead"});
  }
  pb::ForwardRequest request;
  if (what == "lead") {
    request.mutable_control()->set_transfer_to(*id);
  } else {
    request.mutable_control()->set_take_snapshot(true);
    request.mutable_control()->set_member(*id);
  }
  const std::string line =
      "Received order for node " + std::to_string(*id) + " through the page: " + *what + ", " + TokenField(call);
  Submit(call, std::move(request), Relay::kIfNeeded, [call, line](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK) return call.answer({StatusOfFailure(reply), reply.detail()});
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
  Submit(call, std::move(request), Relay::kIfNeeded, [answer = call.answer, id](const pb::ForwardReply& reply) {
    if (reply.error() != pb::FORWARD_OK)
      return answer({reply.error() == pb::FORWARD_REFUSED ? 409 : 503, reply.detail()});
    Json result = {{"removed", *id}};
    if (reply.was_no_member()) result["warning"] = "node " + std::to_string(*id) + " was not a member";
    answer(JsonReply(result.dump()));
  });
}

// Makes this node the only voter, as the last resort after a lost quorum (force-quorum.md). The caller confirms by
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
  log.Info(IdField(call) + " Received set_feature request: feature=" + feature + ", enable=" + enable + ", " +
           TokenField(call));
  if (node.leader() == node.id()) log.Info(IdField(call) + " Begin to set feature: " + feature + " to " + enable);
  if (enable == "false" || !Has(sm::LaterOperations(), feature)) return WriteFeature(call, feature, enable == "true");
  node.AskMembers(node::ReportDetail::kFull, [call, feature](const std::vector<node::MemberAnswer>& answers) {
    if (auto reason = WhyUnsupported(MembersOf(answers), feature)) return call.answer({409, *std::move(reason)});
    WriteFeature(call, feature, true);
  });
}

}  // namespace metasrv::server
