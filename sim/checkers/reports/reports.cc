#include "sim/checkers/reports/reports.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "sim/checkers/reports/expected_json.h"
#include "sim/checkers/reports/report_reading.h"
#include "sim/checkers/rows_check.h"
#include "sim/checkers/truth/ground_truth.h"
#include "sim/checkers/truth/histories.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

using Json = nlohmann::json;
using Values = std::map<std::string, Json>;  // Keyed by JSON pointer. Null also matches a missing value.

constexpr std::size_t kAnswerShownBytes = 2000;
// `top` forgets old calls, so its sums are checked only for processes younger than this.
constexpr Duration kTopWindow = Duration::Seconds(45);
// Only the presence of these gauges is checked, because the storage engine decides their values. Upstream's dashboards
// need the names (administration.md §4).
constexpr std::array kStoreGauges = {"block_count",           "data_size",           "index_size",
                                     "avg_block_size",        "avg_keys_per_block",  "read_block",
                                     "read_block_from_cache", "read_block_from_disk"};

std::string Decimal(std::uint64_t number) { return std::to_string(number); }

std::string AddressOf(const Json& node) {
  return node.at("endpoint").at("addr").get<std::string>() + ":" + node.at("endpoint").at("port").dump();
}

// Converts a value of the status page to its form in the status call, which has text for numbers, log ids and nodes.
Json InStatusCall(Json value) {
  if (value.is_number()) return value.dump();
  if (value.is_array()) std::ranges::transform(value, value.begin(), InStatusCall);
  if (!value.is_object()) return value;
  if (value.contains("leader_id"))
    return "T" + value["leader_id"]["term"].dump() + "-N" + value["leader_id"]["node_id"].dump() + "." +
           value["index"].dump();
  const Json grpc = value["grpc_api_advertise_address"];
  return "id=" + value["name"].get<std::string>() + " raft=" + AddressOf(value) +
         " grpc=" + (grpc.is_null() ? "" : grpc.get<std::string>());
}

// Computes the expected values of each page. It trusts the node's Raft status, because consensus has its own checkers.
class Reporter {
 public:
  Reporter(Cluster& cluster, const GroundTruth& truth, const RunOptions& options, const std::vector<NodeId>& survivors,
           NodeId machine)
      : cluster_(cluster), truth_(truth), options_(options), survivors_(survivors), machine_(machine) {}

  // Returns whether the node has applied all entries of the history, and knows its leader.
  [[nodiscard]] bool IsAtRest() const {
    return raft_.leader && cluster_.ReadableEnd(machine_) == history_.end() && EndOf(raft_.last) == history_.end();
  }

  [[nodiscard]] Values Status() const {
    Values values = Summary();
    values["/waiting"] = {};
    const std::size_t expiries = DecodeRows(history_.rows()).expiries.size();
    values["/log_adds_up"] = true;
    values["/snapshot_key_count"] = state_.records.size() + expiries;
    Json& key_spaces = values["/snapshot_key_space_stat"];
    if (expiries > 0) key_spaces["exp-"] = expiries;
    if (!state_.records.empty()) key_spaces["kv--"] = state_.records.size();
    if (!leads_) values["/replication"] = {};
    if (options_.archive == 0) values["/archive"] = {};
    if (options_.archive != 0 && !leads_) values["/archive/is_writer"] = false;
    if (options_.archive != 0 && options_.archive_keys == 0) values["/archive/key_id"] = {};
    return values;
  }

  [[nodiscard]] Values State() const {
    return {{"/voters", ListOf(raft_.membership.Voters())},
            {"/non_voters", ListOf(raft_.membership.Learners())},
            {"/leader", ExpectedJson(nodes_.at(*raft_.leader))}};
  }

  [[nodiscard]] Values Nodes() const {
    Json list = Json::array();
    for (const auto& [id, node] : nodes_) list.emplace_back(ExpectedJson(node));
    return {{"", list}};
  }

  [[nodiscard]] Values StateHash() const {
    std::array<char, 17> hash{};
    std::snprintf(hash.data(), hash.size(), "%016llx",
                  static_cast<unsigned long long>(DecodeRows(history_.rows()).hash));
    return {{"/last_applied", ExpectedJson(last_)}, {"/last_seq", state_.last_seq}, {"/state_hash", hash.data()}};
  }

  [[nodiscard]] Values Features() const { return {{"/enabled", state_.features}}; }

  [[nodiscard]] Values StatusCall() const {
    Values values = Summary();
    for (auto& [pointer, value] : values) value = InStatusCall(value);
    return values;
  }

  [[nodiscard]] Values Metrics() const {
    Values values = {{"/malformed", {}}};
    const auto add = [&values](const std::string& name, std::uint64_t value) { values["/metasrv_" + name] = value; };
    add("server_current_leader_id", raft_.leader->value());
    add("server_is_leader", leads_ ? 1 : 0);
    add("server_node_is_health", raft_.role == RoleName::kLearner ? 0 : 1);
    add("server_proposals_applied", last_.index.value());
    add("server_last_log_index", last_.index.value());
    add("server_current_term", raft_.hard_state.term.value());
    add("server_state_hash", DecodeRows(history_.rows()).hash % (std::uint64_t{1} << 48U));
    add("server_state_quarantined", 0);
    if (state_.last_seq < UINT32_MAX) add("server_last_seq", state_.last_seq);
    for (const auto& [id, matched] : raft_.replication) {
      add("raft_replication_lag{to=\"" + Decimal(id.value()) + "\"}", history_.end().value() - EndOf(matched).value());
    }
    add("raft_network_snapshot_resumed_total", 0);
    for (const auto& [kind, count] : cluster_.EventsOf(machine_)) {
      if (kind == TraceKind::kSnapshotResumed) add("raft_network_snapshot_resumed_total", count);
      add(std::string("raft_events_total{kind=\"") + ToString(kind) + "\"}", count);
    }
    AddCalls(cluster_.CallsOf(machine_), add);
    AddNodeCounters(cluster_.Find(machine_)->status(), add);
    for (const std::string name : kStoreGauges) values["/# metasrv_server_snapshot_" + name] = "gauge";
    return values;
  }

  [[nodiscard]] Values Overview() const {
    Values values = {{"/self", raft_.id.value()}, {"/versions", {}}};
    if (options_.logins == 0) values["/has_open_port"] = true;
    for (const NodeId id : raft_.membership.nodes) {
      const std::string said = "/said/" + Decimal(id.value());
      if (Contains(cluster_.ids(), id) && !cluster_.StepOf(id)) values[said] = Json::array({"does not answer"});
      if (!Serves(id)) continue;
      values[said] = Json::array();
      AddMember(id, values);
    }
    const NodeSet voters = raft_.membership.Voters();
    if (!std::ranges::all_of(raft_.membership.nodes,
                             [&](NodeId id) { return values.contains("/said/" + Decimal(id.value())); }))
      return values;
    values["/quorum"] =
        QuorumFinding(static_cast<std::size_t>(std::ranges::count_if(voters, [this](NodeId id) { return Serves(id); })),
                      voters.size());
    values["/archives"] = {};
    return values;
  }

  [[nodiscard]] Values Top() const {
    Values values = {{"/unsorted", {}}};
    // Without `peer_streams` no raft port answers, so the page lacks the calls of the other members.
    if (options_.peer_streams == 0 && raft_.membership.nodes.size() > 1) return values;
    std::uint64_t ended = 0;
    std::uint64_t failed = 0;
    for (const NodeId id : raft_.membership.nodes) {
      if (!Serves(id) || cluster_.machine(id).clock().Now() - cluster_.StartOf(id) > kTopWindow) return values;
      ended += cluster_.CallsOf(id).succeeded + cluster_.CallsOf(id).failed;
      failed += cluster_.CallsOf(id).failed;
    }
    values["/missing"] = Json::array();
    values["/sums/calls"] = values["/sums/clients"] = {ended, failed};
    values["/has_slowest"] = ended > 0;
    return values;
  }

 private:
  // Returns the values that the status page and the status call share.
  [[nodiscard]] Values Summary() const {
    Values values = State();
    values.insert({{"/id", raft_.id.value()},
                   {"/data_version", "V004"},
                   {"/endpoint", AddressOf(ExpectedJson(nodes_.at(raft_.id)))},
                   {"/state", Role(raft_)},
                   {"/is_leader", leads_},
                   {"/current_term", raft_.hard_state.term.value()},
                   {"/last_log_index", last_.index.value()},
                   {"/last_applied", ExpectedJson(last_)},
                   {"/purged", ExpectedJson(raft_.purged)},
                   {"/last_seq", state_.last_seq}});
    for (const auto& [id, matched] : raft_.replication)
      values["/replication/" + Decimal(id.value())] = ExpectedJson(matched);
    return values;
  }

  static const char* Role(const RaftStatus& raft) {
    constexpr std::array kRoles = {"Learner", "Follower", "Candidate", "Leader"};
    return kRoles.at(std::to_underlying(raft.role));
  }

  static Json QuorumFinding(std::size_t answering, std::size_t voters) {
    if (answering < voters && 2 * (answering - 1) <= voters) {
      return "Only " + Decimal(answering) + " of " + Decimal(voters) +
             " voters answer: the next failure stops all writes.";
    }
    return voters == 2 ? Json("With two voters, the failure of either stops all writes.") : Json();
  }

  static void AddCalls(ClientPortTap::Tally calls, const auto& add) {
    using server::ItemKind;
    add("server_read_failed_total", calls.failed_reads);
    const std::array<std::pair<const char*, std::uint64_t>, 13> series = {{
        {"req_inflights", calls.started - calls.succeeded - calls.failed},
        {"req_success_total", calls.succeeded},
        {"req_failed_total", calls.failed},
        {"rpc_delay_ms_count", calls.succeeded + calls.failed},
        {"recv_bytes_total", calls.received_bytes},
        {"rpc_delay_read_ms_count", calls.ended[server::CallKind::kRead]},
        {"rpc_delay_write_ms_count", calls.ended[server::CallKind::kWrite]},
        {"sent_bytes_total", calls.sent_bytes},
        {"stream_get_item_sent_total", calls.items[ItemKind::kGet]},
        {"stream_mget_item_sent_total", calls.items[ItemKind::kMGet]},
        {"stream_list_item_sent_total", calls.items[ItemKind::kList]},
        {"watch_initialization_total", calls.items[ItemKind::kWatchInitial]},
        {"watch_change_total", calls.items[ItemKind::kWatchChange]},
    }};
    for (const auto& [name, value] : series) add(std::string("meta_network_") + name, value);
  }

  // Only the node can count these values, so this checks just that the metrics page shows them unchanged.
  static void AddNodeCounters(const node::NodeStatus& status, const auto& add) {
    add("server_proposals_pending", status.proposals_pending);
    add("server_proposals_failed_total", status.proposals_failed);
    add("server_leader_changes_total", status.leader_changes);
    add("server_watchers", status.watches.open);
    add("server_watch_waiting_bytes", status.watches.waiting_bytes);
    add("server_watches_ended_too_slow_total", status.watches.ended_too_slow + status.watches.ended_no_memory);
    add("server_disk_slowness", std::to_underlying(status.disk));
    add("server_state_disputes", status.state_disputes);
    add("raft_storage_snapshot_written_entries_total", status.flushed_rows);
    add("raft_network_snapshot_sent_bytes_total", status.transfers.sent_bytes);
    add("raft_network_snapshot_resent_bytes_total", status.transfers.resent_bytes);
    add("raft_network_snapshot_recv_bytes_total", status.transfers.received_bytes);
  }

  void AddMember(NodeId id, Values& values) const {
    const RaftStatus raft = cluster_.Find(id)->raft().status();
    const std::string member = "/by_id/" + Decimal(id.value());
    const auto add = [&](const char* name, Json value) { values[member + "/report/" + name] = std::move(value); };
    values[member + "/silence"] = "";
    add("state", Role(raft));
    add("term", raft.hard_state.term.value());
    add("leader", raft.leader ? Json(raft.leader->value()) : Json());
    add("entries", EndOf(raft.last).value());
    add("committed", raft.commit_end.value());
    add("applied", cluster_.ReadableEnd(id).value());
    add("quarantined", false);
    const ClusterId cluster = cluster_.Find(id)->raft().cluster();
    add("cluster", Decimal(cluster.value()));
    if (options_.logins == 1 || options_.logins == 2) add("open/client", {});
    Json voters = Json::array();
    for (const NodeId voter : raft.membership.Voters()) voters.push_back(voter.value());
    add("voters", voters);
  }

  [[nodiscard]] bool Serves(NodeId id) const { return std::ranges::count(survivors_, id) > 0 && cluster_.Ready(id); }

  [[nodiscard]] Json ListOf(const NodeSet& ids) const {
    Json list = Json::array();
    for (const NodeId id : ids) {
      if (nodes_.contains(id)) list.emplace_back(ExpectedJson(nodes_.at(id)));
    }
    return list;
  }

  Cluster& cluster_;
  const GroundTruth& truth_;
  const RunOptions& options_;
  const std::vector<NodeId>& survivors_;
  const NodeId machine_;
  const RaftStatus raft_ = cluster_.Find(machine_)->raft().status();
  const bool leads_ = raft_.role == RoleName::kLeader;
  const History& history_ = truth_.histories().main().replicas.history();
  const ModelState& state_ = history_.model().state();
  const std::map<NodeId, meta::Node> nodes_ = history_.Nodes();
  const LogId last_ = history_.At(history_.end().Prev()).id;
};

// How to compute the expected values of a page, and how to parse its response.
struct Page {
  Values (Reporter::*expect)() const;
  Json (*read)(const std::string& answer) = [](const std::string& answer) { return Json::parse(answer); };
};

const std::map<std::string, Page>& Pages() {
  static const std::map<std::string, Page> kPages = {
      {"/v1/cluster/status", {&Reporter::Status, ReadStatus}},
      {"/v1/cluster/state", {&Reporter::State}},
      {"/v1/cluster/nodes", {&Reporter::Nodes}},
      {"/v1/cluster/state_hash", {&Reporter::StateHash}},
      {"/v1/features/list", {&Reporter::Features}},
      {"/v1/metrics", {&Reporter::Metrics, ReadMetrics}},
      {"/v1/cluster/overview", {&Reporter::Overview, ReadOverview}},
      {"/v1/cluster/top", {&Reporter::Top, ReadTop}},
      {"/v1/cluster/top/keys", {&Reporter::Top, ReadTop}},
      {kStatusCall, {&Reporter::StatusCall}},
  };
  return kPages;
}

}  // namespace

std::vector<std::string> ReportedPages() {
  std::vector<std::string> pages;
  for (const auto& [name, page] : Pages()) {
    if (name != kStatusCall) pages.push_back(name);
  }
  return pages;
}

ExpectedReport::ExpectedReport(Cluster& cluster, const GroundTruth& truth, const RunOptions& options,
                               const std::vector<NodeId>& survivors, NodeId machine, std::string page)
    : machine_(machine), page_(std::move(page)) {
  const Reporter reporter(cluster, truth, options, survivors, machine);
  if (!reporter.IsAtRest()) return;
  for (const auto& [pointer, value] : (reporter.*Pages().at(page_).expect)()) values_[pointer] = value.dump();
}

void ExpectedReport::Check(const ExpectedReport& earlier, const std::string& answer, Verdict& verdict) const {
  const Json report = Pages().at(page_).read(answer);
  for (const auto& [name, expected] : values_) {
    if (!earlier.values_.contains(name) || earlier.values_.at(name) != expected) continue;
    if (report.contains("unpredictable") && report.at("unpredictable").contains(name)) continue;
    const Json::json_pointer pointer(name);
    const Json found = report.contains(pointer) ? report.at(pointer) : Json();
    if (found == Json::parse(expected)) continue;
    verdict.Broken(kReportsAreTrue, Name(machine_) + ", " + page_ + ": " + name + " is " + found.dump() + ", not " +
                                        expected + ", in " + answer.substr(0, kAnswerShownBytes));
  }
}

}  // namespace metasrv::sim
