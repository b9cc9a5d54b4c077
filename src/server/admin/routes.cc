// The table of routes, and those that only report.
#include "server/admin/routes.h"

#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/parse.h"
#include "report/json.h"
#include "server/admin/diagnostics.h"
#include "server/admin/embedded_files.h"
#include "server/api/status_text.h"
#include "server/archive_service/render.h"
#include "server/health/overview.h"
#include "server/top_service/render.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;
using net::JsonReply;

constexpr int kServiceUnavailable = 503;
constexpr const char* kOpenMetricsType = "application/openmetrics-text; version=1.0.0; charset=utf-8";

// Another site must not frame a page, because it could make the user press the page's buttons.
net::HttpReply HtmlReply(std::string_view page) {
  return {200, std::string(page), "text/html; charset=utf-8", "Content-Security-Policy: frame-ancestors 'none'"};
}

std::string Dump(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

net::HttpReply ReadinessReply(const FailedChecks& failed) {
  if (failed.empty()) return JsonReply(R"({"status":"pass"})");
  Json body = {{"status", "fail"}};
  for (const auto& [check, reason] : failed) body["failed"][check] = reason;
  return JsonReply(Dump(body), kServiceUnavailable);
}

// The answer shows that the loop runs.
void HealthRoute(const AdminCall& call) { call.answer(JsonReply(HealthJson(call.server.node.UpstreamMembers()))); }

void ReadyRoute(const AdminCall& call) {
  call.server.health.CheckReadiness([answer = call.answer](const auto& failed) { answer(ReadinessReply(failed)); });
}

template <std::string (*Render)(const node::NodeStatus&)>
void FromStatus(const AdminCall& call) {
  call.answer(JsonReply(Render(call.server.node.status())));
}

void StatusRoute(const AdminCall& call) {
  const node::NodeStatus status = call.server.node.status();
  Json more = Json::object();
  if (const auto report = call.server.health.Archive())
    more["archive"] = Json::parse(report::ToJson(ToMessage(*report)));
  // The tool chooses a node by these members. Other callers get upstream's shape.
  if (call.Text("probe") == "true") {
    more["cluster"] = status.cluster == ClusterId() ? "" : std::to_string(status.cluster.value());
    more["cluster_name"] = call.server.options.cluster_name;
    more["hears_leader"] = status.hears_leader;
    more["lacks_state"] = status.state_defect.has_value();
  }
  call.answer(JsonReply(StatusJson(status, &more)));
}

template <node::ReportDetail Detail>
void OverviewRoute(const AdminCall& call) {
  call.server.node.AskMembers(Detail, [call](const std::vector<node::MemberAnswer>& answers) {
    const AdminContext& server = call.server;
    const report::Members members = MembersOf(answers);
    pb::Overview overview = OverviewOf({server.node.id(), server.node.cluster(), members,
                                        server.health.poller().Silences(), server.health.DiagnosisOf(members)},
                                       server.options);
    call.AnswerInBackground([overview = std::move(overview)] {
      const std::string json = report::ToJson(overview);
      return JsonReply(Detail == node::ReportDetail::kWithDiagnostics ? WithoutSecretsInUrls(json) : json);
    });
  });
}

template <top::KeyNames Names>
void TopRoute(const AdminCall& call) {
  call.server.top.AskMembers([call](std::vector<top::MemberSummary> members) {
    auto state = Names == top::KeyNames::kShown ? call.server.node.LocalState().value_or(nullptr) : nullptr;
    call.AnswerInBackground(
        [members = std::move(members), state = std::move(state), &options = call.server.options, role = call.role] {
          return JsonReply(top::ClusterJson(members, Names, options.gate.setup, role, state.get()));
        });
  });
}

void MetricsRoute(const AdminCall& call) {
  const MetricsFormat format = call.accepts_open_metrics ? MetricsFormat::kOpenMetrics : MetricsFormat::kPlainText;
  call.AnswerInBackground([format, render = MetricsJob(call.server, format)]() mutable {
    return format == MetricsFormat::kOpenMetrics ? net::HttpReply{200, render(), kOpenMetricsType}
                                                 : net::HttpReply{200, render()};
  });
}

void ConfigRoute(const AdminCall& call) { call.answer({200, call.server.options.config_dump}); }

void PageRoute(const AdminCall& call) { call.answer(HtmlReply(EmbeddedFile("src/server/admin/cluster.html").value())); }

void ManualRoute(const AdminCall& call) {
  const auto page = EmbeddedFile("docs/" + call.Text("page").value_or(""));
  call.answer(page ? HtmlReply(*page) : net::HttpReply{404, "this node has no such page"});
}

void DebugHomeRoute(const AdminCall& call) {
  call.answer(HtmlReply(R"(<a href="/debug/pprof/profile?seconds=5">CPU profile of 5 seconds</a>)"));
}

}  // namespace

std::optional<std::string> AdminCall::Text(const char* parameter) const {
  const auto found = request.query.find(parameter);
  return found == request.query.end() ? std::nullopt : std::optional(found->second);
}

std::optional<std::uint64_t> AdminCall::Number(const char* parameter) const {
  return ParseNumber(Text(parameter).value_or(""));
}

void AdminCall::AnswerInBackground(std::move_only_function<net::HttpReply()> make) const {
  io::Offload(
      server.platform.lane(Lane::kAdmin),
      [connection = request.connection, make = std::move(make)]() mutable {
        return connection.expired() ? net::HttpReply() : make();
      },
      answer);
}

const Routes& AdminRoutes() {
  static const Routes kRoutes = {
      {"/", PageRoute},
      {"/manual", ManualRoute},
      {"/v1/health", HealthRoute},
      {"/v1/ready", ReadyRoute},
      {"/v1/config", ConfigRoute},
      {"/v1/metrics", MetricsRoute},
      {"/v1/cluster/nodes", FromStatus<NodesJson>},
      {"/v1/cluster/status", StatusRoute},
      {"/v1/cluster/state", FromStatus<StateJson>},
      {"/v1/cluster/state_hash", FromStatus<StateHashJson>},
      {"/v1/cluster/overview", OverviewRoute<node::ReportDetail::kFull>},
      {"/v1/cluster/bug_report", OverviewRoute<node::ReportDetail::kWithDiagnostics>},
      {"/v1/cluster/top", TopRoute<top::KeyNames::kHidden>},
      {"/v1/cluster/top/keys", TopRoute<top::KeyNames::kShown>},
      {"/v1/ctrl/member", ControlMember},
      {"/v1/ctrl/trigger_snapshot", TriggerSnapshot},
      {"/v1/ctrl/trigger_backup", TriggerBackup},
      {"/v1/ctrl/trigger_transfer_leader", TransferLeader},
      {"/v1/ctrl/remove_member", RemoveMember},
      {"/v1/ctrl/force_single_voter", ForceSingleVoter},
      {"/v1/ctrl/confirm_move", ConfirmMove},
      {"/v1/features/list", ListFeatures},
      {"/v1/features/set", SetFeature},
      {"/debug/home", DebugHomeRoute},
      {"/debug/pprof/profile", Profile},
  };
  return kRoutes;
}

const Routes& MetricRoutes() {
  static const Routes kRoutes = {{"/metrics", MetricsRoute}};
  return kRoutes;
}

net::HttpReply AnswerWithoutNode(Phase phase, const net::HttpRequest& request) {
  const access::Rule* const rule = access::FindRule(access::Port::kAdmin, request.path);
  if (rule != nullptr && !rule->Takes(request.method)) return {405, "method not allowed"};
  if (request.path == "/v1/health") return JsonReply(HealthJson({}));
  if (request.path == "/v1/ready") return ReadinessReply(CheckPhase(phase));
  return {kServiceUnavailable, "the node does not run at the moment: " + Describe(phase)};
}

}  // namespace metasrv::server
