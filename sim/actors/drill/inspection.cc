// Reads all status pages and reports of a node, and compares them with what the simulator knows.
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "io/files.h"
#include "sim/actors/drill/drill.h"
#include "sim/checkers/reports/report_reading.h"
#include "sim/checkers/reports/reports.h"
#include "sim/checkers/truth/histories.h"
#include "stores/log/recent_latencies.h"

namespace metasrv::sim {
namespace {

constexpr Property kLogIsBounded = {
    "the log is bounded",
    "A node at rest has fewer unflushed entries than `snapshot_logs_since_last`, and keeps at most "
    "`max_applied_log_to_keep` flushed ones that no peer and no archive needs.",
    "docs/decisions/0021"};

constexpr io::DrawKind kIsEmptied("drill.is_emptied");
constexpr std::uint32_t kEmptiedPpm = 150'000;

}  // namespace

// A node purges its log after a flush. The archive, or a snapshot that the node has sent, delays the purge for a while.
void Drill::InspectLogSizes(const std::vector<NodeId>& survivors, Verdict& verdict) {
  for (const NodeId id : survivors) {
    const node::NodeStatus status = cluster_.Find(id)->status();
    const std::uint64_t begin = cluster_.Find(id)->raft().log().begin().value();
    const std::uint64_t flushed = EndOf(status.snapshot).value();
    const bool is_overdue = !status.flushing && EndOf(status.last_applied).value() >= flushed + options_.snapshot_logs;
    const bool is_held = options_.archive != 0 || cluster_.CountOf(id, TraceKind::kSnapshotSendStarted) > 0;
    if (is_overdue) verdict.Broken(kLogIsBounded, Name(id) + " has flushed only " + std::to_string(flushed));
    if (!is_held && status.flushed_rows > 0 && flushed > begin + options_.keep_logs)
      verdict.Broken(kLogIsBounded, Name(id) + " keeps its log from " + std::to_string(begin));
  }
}

void Drill::Inspect(std::vector<NodeId> survivors, Verdict& verdict) {
  survivors_ = std::move(survivors);
  const NodeId machine = *DrawFrom(survivors_);
  probes_.Hit(Probe::k_inspected);
  if (HasAllNodes() && world_.draws().Chance(kIsEmptied, 0, kEmptiedPpm)) DeleteAllRecords(machine);
  // A repaired disk keeps its slow samples until they expire, and gets its finding whenever its peers have samples too.
  const auto has_slow_samples = [this](NodeId id) {
    return cluster_.Running(id) &&
           IsFaster({.sync_latency = Duration::Millis(1)}, {.sync_latency = cluster_.Find(id)->status().sync_latency});
  };
  if (std::ranges::any_of(survivors_, has_slow_samples)) Pause(stores::RecentLatencies::kValidity);
  if (HasAllNodes()) std::ranges::for_each(survivors_, [this](NodeId id) { AwaitHealth(id); });
  for (const std::string& target : ReportedPages()) {
    if (!verdict.failed()) InspectPage(machine, target, verdict);
  }
  for (const auto inspect :
       {&Drill::InspectStatusCall, &Drill::InspectLogFiles, &Drill::InspectTop, &Drill::InspectDiagnosis}) {
    if (!verdict.failed()) (this->*inspect)(machine, verdict);
  }
  if (options_.scrub_ms != 0 && !verdict.failed()) AwaitScrubs();
  if (options_.token_ttl_ms != 0 && !verdict.failed()) AwaitTokenExpiry(machine);
  const auto leader = roster_.Leader();
  if (leader && HasAllNodes() && !verdict.failed()) TimeRequests(*leader);
}

// A gauge may change and change back during one request, so a page gets a second try.
void Drill::InspectPage(NodeId machine, const std::string& target, Verdict& verdict) {
  const auto compare = [&](Verdict& result) {
    const ExpectedReport before(cluster_, truth_, options_, survivors_, machine, target);
    const auto reply = Ask(machine, target);
    if (!reply || (reply->status == 403 && options_.admin_apart != 0)) return;
    ExpectedReport(cluster_, truth_, options_, survivors_, machine, target).Check(before, reply->body, result);
  };
  Verdict first;
  compare(first);
  if (first.failed()) compare(verdict);
}

// Besides the log files that a node reports, it keeps some for reuse and may have created one in advance. A purge
// deletes files one by one, so a mismatch counts only if it persists.
void Drill::InspectLogFiles(NodeId machine, Verdict& verdict) {
  const auto mismatch = [&] {
    io::SimFileSystem files(0);
    files.Load(cluster_.machine(machine).disk().files());
    const auto names = files.List(stores::DataPaths(io::JoinPath(kRaftDir, stores::kMetaDirName)).log).value();
    const std::size_t reported = cluster_.Find(machine)->status().log.closed_wal_bytes.size() + 1;
    const auto found = static_cast<std::size_t>(
        std::ranges::count_if(names, [](const std::string& name) { return name.ends_with(".wal"); }));
    if (found >= reported && found <= reported + 2 + options_.knobs.at("stores.free_files_max")) return std::string();
    return Name(machine) + " has " + std::to_string(found) + " log files, and reports " + std::to_string(reported);
  };
  if (mismatch().empty() || !Pause(kStepTimeout)) return;
  if (const std::string lasting = mismatch(); !lasting.empty()) verdict.Broken(kReportsAreTrue, lasting);
}

// A transaction whose condition fails must appear in all tables of `top`, unless they are sampled or full.
void Drill::InspectTop(NodeId machine, Verdict& verdict) {
  const NodeId asked = options_.peer_streams != 0 && HasAllNodes() ? *DrawFrom(survivors_) : machine;
  meta::TxnRequest txn;
  txn.add_condition()->set_key("seen/condition");
  txn.mutable_condition(0)->set_seq(1);
  txn.add_else_then()->mutable_delete_()->set_key("seen/deletion");
  if (options_.admin_apart != 0 ||
      Call(machine, {.method = "Transaction", .messages = {txn.SerializeAsString()}}).empty())
    return;
  const auto answer = Get(asked, "/v1/cluster/top/keys");
  if (!answer) return;
  const nlohmann::json top = ReadTop(*answer);
  for (const auto& [table, name] : {std::pair("keys", "seen/condition"),
                                    {"keys", "seen/deletion"},
                                    {"prefixes", "seen/"},
                                    {"failed_conditions", "seen/condition"}}) {
    const nlohmann::json& rows = top.at(table);
    const auto is_the_call = [&, name = name](const nlohmann::json& row) {
      const std::string client = row.at("client");
      return row.at("name") == name && row.at("count") == 1 && row.at("errors") == 0 && row.at("p99_ms") > 0 &&
             row.at("received_bytes_per_second") > 0 && row.at("sent_bytes_per_second") > 0 && !client.empty() &&
             !client.contains(':');
    };
    if (top.at("sampled") == true || rows.size() == kTopRowsMax || std::ranges::any_of(rows, is_the_call)) continue;
    verdict.Broken(kReportsAreTrue, std::string(name) + " is missing in " + table + " of " + *answer);
  }
}

std::pair<net::CallEnd, std::vector<std::string>> Drill::CallUntilEnd(ApiClients& client, NodeId machine,
                                                                      const ApiCall& call) {
  using Answer = std::pair<net::CallEnd, std::vector<std::string>>;
  const auto answer = std::make_shared<std::optional<Answer>>();
  client.Ask(machine, call, [answer](const auto& end, const auto& messages) { answer->emplace(end, messages); });
  await_([&] { return answer->has_value(); }, kStepTimeout, Name(machine) + " does not answer " + call.method);
  return answer->value_or(Answer{{.status = {net::Code::kDeadlineExceeded}}, {}});
}

std::vector<std::string> Drill::Call(NodeId machine, const ApiCall& call) {
  ApiClients client(world_, cluster_.streams(), options_);
  return CallUntilEnd(client, machine, call).second;
}

// The status call must return the same findings as the cluster overview.
void Drill::InspectDiagnosis(NodeId machine, Verdict& verdict) {
  if (!HasAllNodes()) return;
  const auto findings = [&] {
    const auto page = Get(machine, "/v1/cluster/overview");
    return page ? nlohmann::json::parse(*page).at("findings") : nlohmann::json();
  };
  const nlohmann::json before = findings();
  const auto answer =
      Call(machine, {.method = kStatusCall, .messages = {""}, .headers = {{"x-databend-meta-diagnose", "1"}}});
  meta::ClusterStatus status;
  if (answer.empty() || !status.ParseFromString(answer.front()) || before.is_null() || findings() != before) return;
  const auto is_same = [](const nlohmann::json& shown, const meta::Diagnosis::Finding& sent) {
    return shown.at("code") == sent.code() && shown.at("severity") == sent.severity() &&
           shown.at("node") == (sent.has_node() ? nlohmann::json(sent.node()) : nlohmann::json()) &&
           shown.at("text") == sent.text() && shown.at("remedy") == sent.remedy();
  };
  if (std::ranges::equal(before, status.diagnosis().findings(), is_same)) return;
  verdict.Broken(kReportsAreTrue, before.dump() + " is sent as " + status.diagnosis().ShortDebugString());
}

void Drill::InspectStatusCall(NodeId machine, Verdict& verdict) {
  const ExpectedReport before(cluster_, truth_, options_, survivors_, machine, kStatusCall);
  const std::vector<std::string> answer = Call(machine, {.method = kStatusCall, .messages = {""}});
  meta::ClusterStatus status;
  if (answer.empty() || !status.ParseFromString(answer.front())) return;
  google::protobuf::util::JsonPrintOptions format;
  format.always_print_primitive_fields = format.preserve_proto_field_names = true;
  std::string json;
  CHECK(google::protobuf::util::MessageToJsonString(status, &json, format).ok());
  ExpectedReport(cluster_, truth_, options_, survivors_, machine, kStatusCall).Check(before, json, verdict);
}

}  // namespace metasrv::sim
