#include "server/admin/routes.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <expected>
#include <future>
#include <iterator>
#include <nlohmann/json.hpp>

#include "server/admin/cluster_page.h"
#include "server/api/status_text.h"
#include "server/archive/render.h"
#include "server/health/overview.h"
#include "server/logging/log.h"
#include "server/profiler.h"
#include "server/top/render.h"
#include "sm/later_operations.h"
#include "sm/read.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

std::vector<std::string> Features() {
  std::vector<std::string> names = {"dummy", "dummy_feature2"};
  std::ranges::move(sm::LaterOperations(), std::back_inserter(names));
  return names;
}

bool Has(const auto& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

HttpReply Failed(std::string text) { return {500, std::move(text)}; }

HttpReply FromStatus(const AdminContext& context, const char* what, std::string (*render)(const node::NodeStatus&)) {
  const auto status = context.node.WaitForStatus();
  if (!status) return Failed(std::string("Failed to get ") + what + ": MetaNodeStopped");
  return JsonReply(render(*status));
}

// Runs `task` on the node's loop and waits for what it sets; none when the node is gone meanwhile.
template <class T>
std::optional<T> Ask(NodeHandle& handle, std::function<void(node::Node&, std::shared_ptr<std::promise<T>>)> task) {
  auto promise = std::make_shared<std::promise<T>>();
  auto future = promise->get_future();
  handle.Run([promise = std::move(promise), task = std::move(task)](node::Node& node) { task(node, promise); });
  try {
    return future.get();
  } catch (const std::future_error&) {
    return std::nullopt;
  }
}

using NodeAndArchive = std::pair<node::NodeStatus, std::optional<ArchiveReport>>;

std::optional<NodeAndArchive> AskWithArchive(const AdminContext& context) {
  return Ask<NodeAndArchive>(context.node, [&context](node::Node& node, const auto& promise) {
    promise->set_value({node.status(), context.archive()});
  });
}

HttpReply MetricsPage(const AdminContext& context) {
  auto status = AskWithArchive(context);
  if (!status) return Failed("Failed to get metrics: MetaNodeStopped");
  return {200, context.metrics.Render({std::move(status->first), context.peers(), context.state(), context.loop(),
                                       std::move(status->second)},
                                      context.events)};
}

HttpReply StatusPage(const AdminContext& context) {
  const auto status = AskWithArchive(context);
  if (!status) return Failed("Failed to get status: MetaNodeStopped");
  if (!status->second) return JsonReply(StatusJson(status->first));
  Json json = Json::parse(StatusJson(status->first));
  json["archive"] = ArchiveJson(*status->second);
  return JsonReply(json.dump(-1, ' ', false, Json::error_handler_t::replace));
}

std::optional<std::vector<node::MemberReport>> AskMembers(const AdminContext& context) {
  using Reports = std::vector<node::MemberReport>;
  return Ask<Reports>(context.node, [](node::Node& node, const auto& promise) {
    node.AskMembers([promise](Reports members) { promise->set_value(std::move(members)); });
  });
}

HttpReply ListFeatures(const AdminContext& context) {
  using State = std::shared_ptr<const sm::Snapshot>;
  const auto state =
      Ask<State>(context.node, [](node::Node& node, const auto& promise) { promise->set_value(node.LocalState()); });
  if (!state) return Failed("MetaNodeStopped");
  // Read here and not on the loop, because the rows may be on disk.
  return JsonReply(Json{{"features", Features()}, {"enabled", sm::ReadFeatures(**state)}}.dump());
}

std::optional<std::string> Find(const HttpQuery& query, const char* name) {
  const auto found = query.find(name);
  return found == query.end() ? std::nullopt : std::optional(found->second);
}

// A number of the query between 1 and `max`; anything else is the default.
std::uint64_t NumberOr(const HttpQuery& query, const char* name, std::uint64_t otherwise, std::uint64_t max) {
  const auto text = Find(query, name);
  std::uint64_t value = 0;
  if (!text) return otherwise;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), value);
  const bool good = error == std::errc() && end == text->data() + text->size() && value >= 1 && value <= max;
  return good ? value : otherwise;
}

// The id of a node; none when there is none or it is no number.
std::optional<NodeId> IdIn(const HttpQuery& query, const char* name) {
  const auto text = Find(query, name);
  std::uint64_t id = 0;
  if (!text) return std::nullopt;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), id);
  if (error != std::errc() || end != text->data() + text->size()) return std::nullopt;
  return NodeId(id);
}

std::string RustList(const NodeSet& ids) {
  std::string text;
  for (const NodeId id : ids) text += (text.empty() ? "" : ", ") + std::to_string(id.value());
  return "[" + text + "]";
}

std::string RustOption(const std::optional<NodeId>& id) {
  return id ? "Some(" + std::to_string(id->value()) + ")" : "None";
}

std::string NotLeaderText(const AdminContext& context) {
  const auto status = context.node.WaitForStatus();
  return "This node is not leader, cannot set feature; id=" + std::to_string(status ? status->raft.id.value() : 0) +
         "; current_leader=" + RustOption(status ? status->raft.leader : std::nullopt);
}

// The lines that runbooks look for (administration.md §5.2).
void LogSetFeature(const AdminContext& context, const std::string& feature, const std::string& enable) {
  const auto status = context.node.WaitForStatus();
  const std::string node = "id=" + std::to_string(status ? status->raft.id.value() : 0) + " ";
  LogInfo(node + "Received set_feature request: feature=" + feature + ", enable=" + enable);
  if (status && status->raft.role == RoleName::kLeader)
    LogInfo(node + "Begin to set feature: " + feature + " to " + enable);
}

// Which member may not have the operation `name`, with the remedy; none when all have it.
std::optional<std::string> WhyNotEverywhere(const AdminContext& context, const std::string& name) {
  const auto members = AskMembers(context);
  if (!members) return "MetaNodeStopped";
  for (const node::MemberReport& member : *members) {
    const Json report = Json::parse(member.report.value_or(""), nullptr, false);
    if (report.is_object() && report.contains("operations") && Has(report["operations"], name)) continue;
    return "node " + std::to_string(member.id.value()) + " at " + member.address +
           (member.report ? " does not have the operation `" + name + "`: upgrade it first"
                          : " does not say whether it has the operation `" + name + "`: " + member.report.error());
  }
  return std::nullopt;
}

HttpReply SetFeature(const AdminContext& context, const HttpQuery& query) {
  const auto feature = Find(query, "feature");
  const auto enable = Find(query, "enable");
  const bool known = feature && Has(Features(), *feature);
  if (!known || !enable || (*enable != "true" && *enable != "false")) {
    return {400, "'feature' and 'enable' query parameters are required"};
  }
  LogSetFeature(context, *feature, *enable);
  if (*enable == "true" && Has(sm::LaterOperations(), *feature)) {
    if (auto reason = WhyNotEverywhere(context, *feature)) return {409, *std::move(reason)};
  }
  pb::Command command;
  command.mutable_set_feature()->set_feature(*feature);
  command.mutable_set_feature()->set_enable(*enable == "true");
  const auto result = Ask<node::Outcome>(context.node, [&command](node::Node& node, const auto& promise) {
    node.WriteHere(command, [promise](node::Outcome written) { promise->set_value(std::move(written)); });
  });
  if (!result) return Failed("MetaNodeStopped");
  if (result->lacks_leader()) return {404, NotLeaderText(context)};
  if (!result->ok()) return Failed("Failed to set feature: " + result->reply.detail());
  return ListFeatures(context);
}

HttpReply ToHttp(const node::TransferReply& reply) {
  const std::string to = reply.to ? std::to_string(reply.to->value()) : "";
  switch (reply.status) {
    case node::TransferStatus::kStarted: break;
    case node::TransferStatus::kNotLeader:
      return {404, "This node is not leader, can not transfer leadership;\nid=" + std::to_string(reply.from.value()) +
                       "\ncurrent_leader=" + RustOption(reply.leader) + "\nvoter_ids=" + RustList(reply.voters)};
    case node::TransferStatus::kNotVoter:
      return {400, "node " + to + " can not lead: it is not a voter, or about to be removed; choose one of voter_ids=" +
                       RustList(reply.voters)};
    case node::TransferStatus::kInProgress:
      return Failed("leadership is being handed to another node; look at /v1/cluster/status and try again");
  }
  Json voters = Json::array();
  for (const NodeId id : reply.voters) voters.push_back(id.value());
  return JsonReply(Json{{"from", reply.from.value()}, {"to", reply.to->value()}, {"voter_ids", voters}}.dump());
}

// The lines that runbooks look for (administration.md §5.2).
void LogTransfer(const node::TransferReply& reply, const std::optional<NodeId>& asked, const HttpReply& http) {
  const std::string node = "id=" + std::to_string(reply.from.value()) + " ";
  LogInfo(node + "Received trigger_transfer_leader request: to=" + RustOption(asked));
  if (reply.status == node::TransferStatus::kStarted) {
    LogInfo(node + "Begin to transfer leadership to node: " + std::to_string(reply.to->value()));
  } else {
    std::string line = http.body;
    std::ranges::replace(line, '\n', ' ');
    LogWarn(node + line);
  }
}

// Answers when the hand-over has begun, not when it is done (administration.md §2.5).
HttpReply TransferLeader(const AdminContext& context, const HttpQuery& query) {
  const std::optional<NodeId> to = IdIn(query, "to");
  if (const auto text = Find(query, "to"); text && !to) {
    LogWarn("trigger_transfer_leader: `to=" + *text + "` is not the id of a node and was ignored");
  }
  const auto reply = Ask<node::TransferReply>(
      context.node, [to](node::Node& node, const auto& promise) { promise->set_value(node.TransferLeadership(to)); });
  if (!reply) return Failed("MetaNodeStopped");
  HttpReply http = ToHttp(*reply);
  LogTransfer(*reply, to, http);
  return http;
}

HttpReply TriggerSnapshot(const AdminContext& context) {
  context.node.Run([](node::Node& node) { node.TriggerSnapshot(); });
  return JsonReply("null");
}

HttpReply Overview(const AdminContext& context) {
  const auto status = context.node.WaitForStatus();
  const auto reports = AskMembers(context);
  if (!status || !reports) return Failed("MetaNodeStopped");
  return JsonReply(OverviewJson(status->raft.id, *reports, context.orders_refused));
}

HttpReply Top(const AdminContext& context, top::KeyNames names) {
  using Summaries = std::vector<top::MemberSummary>;
  const auto members = Ask<Summaries>(context.node, [&context](node::Node& /*node*/, const auto& promise) {
    context.top([promise](Summaries summaries) { promise->set_value(std::move(summaries)); });
  });
  if (!members) return Failed("MetaNodeStopped");
  return JsonReply(top::ClusterJson(*members, names, context.setup));
}

// What the buttons of the page do: member `id` takes a snapshot, or becomes the leader.
HttpReply OrderMember(const AdminContext& context, const HttpQuery& query) {
  if (!context.orders_refused.empty()) return {403, context.orders_refused};
  const std::optional<NodeId> id = IdIn(query, "id");
  const auto what = Find(query, "order");
  if (!id || (what != "snapshot" && what != "lead")) {
    return {400, "the query needs id=<node id> and order=snapshot or order=lead"};
  }
  const auto status = context.node.WaitForStatus();
  if (!status) return Failed("MetaNodeStopped");
  pb::OrderRequest order;
  what == "lead" ? order.set_hand_over_to(id->value()) : order.set_take_snapshot(true);
  if (what == "lead" && !status->raft.leader) return {409, "no node leads that could hand over"};
  const NodeId at = what == "lead" ? *status->raft.leader : *id;
  using Result = std::expected<void, std::string>;
  const auto done = Ask<Result>(context.node, [&](node::Node& node, const auto& promise) {
    node.Order(at, order, [promise](Result result) { promise->set_value(std::move(result)); });
  });
  if (!done) return Failed("MetaNodeStopped");
  if (!*done) return {409, done->error()};
  LogInfo("Received order for node " + std::to_string(id->value()) + " through the page: " + *what);
  return JsonReply("null");
}

HttpReply DebugHome() {
  return {200, R"(<a href="/debug/pprof/profile?seconds=5">CPU profile of 5 seconds</a>)", "text/html; charset=utf-8"};
}

HttpReply Profile(const HttpQuery& query) {
  constexpr std::uint64_t kSecondsMax = 3600;
  constexpr std::uint64_t kFrequencyMax = 1000;
  const std::chrono::seconds duration(NumberOr(query, "seconds", 5, kSecondsMax));
  auto profile = CpuProfile(duration, static_cast<int>(NumberOr(query, "frequency", 99, kFrequencyMax)));
  if (!profile) return Failed(profile.error());
  return {200, std::move(*profile), "application/octet-stream"};
}

// The last resort (docs/OPERATIONS.md): the node's own id is the confirmation.
HttpReply ForceSingleVoter(const AdminContext& context, const HttpQuery& query) {
  const auto status = context.node.WaitForStatus();
  if (!status) return Failed("MetaNodeStopped");
  const std::string id = std::to_string(status->raft.id.value());
  if (Find(query, "id") != id) {
    return {400, "this gives up all other voters for good; confirm it with id=" + id + ", the id of this node"};
  }
  using Result = std::expected<void, std::string>;
  const auto forced = Ask<Result>(context.node, [](node::Node& node, const auto& promise) {
    node.ForceSingleVoter([promise](Result result) { promise->set_value(std::move(result)); });
  });
  if (!forced) return Failed("MetaNodeStopped");
  if (!*forced) return {409, "refused: " + forced->error()};
  return JsonReply(Json{{"single_voter", status->raft.id.value()}}.dump());
}

HttpReply ConfirmMove(const AdminContext& context) {
  using Result = std::expected<void, std::string>;
  const auto confirmed = Ask<Result>(context.node, [](node::Node& node, const auto& promise) {
    node.ConfirmMove([promise](Result result) { promise->set_value(std::move(result)); });
  });
  if (!confirmed) return Failed("MetaNodeStopped");
  if (!*confirmed) return {409, "refused: " + confirmed->error()};
  return JsonReply(Json{{"confirmed", true}}.dump());
}

}  // namespace

HttpRoutes AdminRoutes(const AdminContext& context) {
  const AdminContext* admin = &context;
  HttpRoutes routes;
  routes.quick = {{"/v1/health",
                   [admin](const HttpQuery&) {
                     return JsonReply(HealthJson(admin->upstream_members ? admin->upstream_members() : NodeSet()));
                   }},
                  {"/v1/config",
                   [admin](const HttpQuery&) {
                     return HttpReply{200, admin->config_dump};
                   }},
                  {"/",
                   [](const HttpQuery&) {
                     return HttpReply{200, std::string(kClusterPage), "text/html; charset=utf-8"};
                   }},
                  {"/debug/home", [](const HttpQuery&) { return DebugHome(); }}};
  routes.blocking = {
      {"/v1/ready", [admin](const HttpQuery&) { return CheckReadiness(admin->phase(), admin->node); }},
      {"/v1/cluster/nodes", [admin](const HttpQuery&) { return FromStatus(*admin, "nodes", NodesJson); }},
      {"/v1/cluster/status", [admin](const HttpQuery&) { return StatusPage(*admin); }},
      {"/v1/cluster/state", [admin](const HttpQuery&) { return FromStatus(*admin, "state", StateJson); }},
      {"/v1/cluster/state_hash", [admin](const HttpQuery&) { return FromStatus(*admin, "state hash", StateHashJson); }},
      {"/v1/cluster/overview", [admin](const HttpQuery&) { return Overview(*admin); }},
      {"/v1/cluster/top", [admin](const HttpQuery&) { return Top(*admin, top::KeyNames::kHidden); }},
      {"/v1/cluster/top/keys", [admin](const HttpQuery&) { return Top(*admin, top::KeyNames::kShown); }},
      {"/v1/ctrl/member", [admin](const HttpQuery& query) { return OrderMember(*admin, query); }},
      {"/v1/metrics", [admin](const HttpQuery&) { return MetricsPage(*admin); }},
      {"/v1/ctrl/trigger_snapshot", [admin](const HttpQuery&) { return TriggerSnapshot(*admin); }},
      {"/v1/ctrl/trigger_transfer_leader", [admin](const HttpQuery& query) { return TransferLeader(*admin, query); }},
      {"/v1/ctrl/force_single_voter", [admin](const HttpQuery& query) { return ForceSingleVoter(*admin, query); }},
      {"/v1/ctrl/confirm_move", [admin](const HttpQuery&) { return ConfirmMove(*admin); }},
      {"/v1/features/list", [admin](const HttpQuery&) { return ListFeatures(*admin); }},
      {"/v1/features/set", [admin](const HttpQuery& query) { return SetFeature(*admin, query); }},
      {"/debug/pprof/profile", Profile},
  };
  return routes;
}

HttpRoutes MetricRoutes(const AdminContext& context) {
  return {.blocking = {{"/metrics", [admin = &context](const HttpQuery&) { return MetricsPage(*admin); }}}};
}

}  // namespace metasrv::server
