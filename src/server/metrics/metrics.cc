#include "server/metrics/metrics.h"

#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/gauge.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "node/peers/addresses.h"
#include "report/json.h"
#include "server/api/status_text.h"
#include "server/api/version.h"
#include "server/archive_service/render.h"
#include "server/metrics/open_metrics.h"

namespace metasrv::server {
namespace {

using prometheus::MetricFamily;
using prometheus::MetricType;

MetricFamily VersionFamily() {
  MetricFamily family{"metasrv_server_version", "Version of this server", MetricType::Gauge, {}};
  auto& metric = family.metric.emplace_back();
  metric.label = {{"component", "metasrv"}, {"semver", std::string("v") + kProductVersion}, {"sha", kGitSha}};
  metric.gauge.value = 1;
  return family;
}

// The gauges of administration.md §4.2.
void AppendServerFamilies(const node::NodeStatus& status, std::vector<MetricFamily>& out) {
  const auto add = [&out](MetricType type, const char* name, const char* help, double value) {
    out.push_back(SingleFamily(type, std::string("metasrv_server_") + name, help, value));
  };
  const auto gauge = [&add](const char* name, const char* help, std::uint64_t value) {
    add(MetricType::Gauge, name, help, static_cast<double>(value));
  };
  const bool running = !status.stopped;
  const bool is_leader = running && status.raft.role == RoleName::kLeader;
  const bool is_follower = running && status.raft.role == RoleName::kFollower;
  gauge("current_leader_id", "Known leader, 0 if none", status.raft.leader.value_or(NodeId{}).value());
  gauge("is_leader", "Whether this node is the leader", is_leader ? 1 : 0);
  gauge("node_is_health", "Whether this node leads or follows", is_leader || is_follower ? 1 : 0);
  gauge("snapshot_key_count", "Keys in the last snapshot", status.snapshot_rows.total());
  gauge("snapshot_primary_index_count", "Records in the last snapshot", status.snapshot_rows.records);
  gauge("snapshot_expire_index_count", "Expiry entries in the last snapshot", status.snapshot_rows.expiries);
  gauge("raft_log_cache_items", "Log entries in memory", status.log_cached_items);
  gauge("raft_log_cache_used_size", "Bytes of cached log entries", status.log_cached_bytes);
  const std::uint64_t closed_bytes = ClosedBytes(status.log);
  gauge("raft_log_wal_open_chunk_size", "Bytes of the open log file", status.log.wal_bytes - closed_bytes);
  gauge("raft_log_wal_offset", "End offset of the log", status.log.wal_offset);
  gauge("raft_log_wal_closed_chunk_count", "Closed log files", status.log.closed_wal_bytes.size());
  gauge("raft_log_wal_closed_chunk_total_size", "Bytes of closed log files", closed_bytes);
  gauge("raft_log_size", "Bytes of the log on disk", status.log.wal_bytes);
  gauge("proposals_applied", "Index of the last applied entry", status.last_applied.value_or(LogId{}).index.value());
  gauge("last_log_index", "Index of the last entry", status.raft.last.value_or(LogId{}).index.value());
  gauge("last_seq", "Last sequence number handed out", status.last_seq);
  gauge("current_term", "Current term", status.raft.hard_state.term.value());
  gauge("proposals_pending", "Proposals not yet applied", status.proposals_pending);
  gauge("watchers", "Open watch streams", status.watches.open);
  gauge("disk_free_bytes", "Free on the disk of the data directory, 0 if not known", status.free_bytes);
  gauge("disk_slowness", "0: the log's disk is quick; 1: slow; 2: it completes no writes",
        static_cast<std::uint64_t>(status.disk));
  // Ours; of the hash as many bits as a sample can hold exactly.
  gauge("state_hash", "Low 48 bits of the state hash", status.state_hash & ((1ULL << 48U) - 1));
  gauge("state_quarantined", "1 while the state is known to be corrupt", status.quarantined ? 1 : 0);
  gauge("state_disputes", "Checkpoints at which the voters' states differed without a majority", status.state_disputes);
  gauge("watch_waiting_bytes", "Bytes of changes that watch streams have still to send", status.watches.waiting_bytes);
  const std::uint64_t ended = status.watches.ended_too_slow + status.watches.ended_no_memory;
  add(MetricType::Counter, "watches_ended_too_slow", "Watch streams ended because they fell behind",
      static_cast<double>(ended));
  add(MetricType::Counter, "leader_changes", "Changes of the known leader", static_cast<double>(status.leader_changes));
  add(MetricType::Counter, "proposals_failed", "Failed proposals", static_cast<double>(status.proposals_failed));
  out.push_back(VersionFamily());
}

void AppendStorageFamilies(const node::NodeStatus& status, std::vector<MetricFamily>& out) {
  out.push_back(SingleFamily(MetricType::Gauge, "metasrv_raft_storage_snapshot_building",
                             "1 while the state is made durable", status.flushing ? 1 : 0));
  out.push_back(SingleFamily(MetricType::Counter, "metasrv_raft_storage_snapshot_written_entries",
                             "Changes of rows made durable", static_cast<double>(status.flushed_rows)));
}

// Labels of a peer: its node id when the node table knows the address, and the address.
std::vector<prometheus::ClientMetric::Label> PeerLabels(const node::NodeStatus& status, const Endpoint& peer) {
  std::string id;
  for (const auto& [node, record] : status.nodes) {
    if (node::EndpointOf(record) == peer) id = std::to_string(node.value());
  }
  return {{"id", id}, {"addr", ToString(peer)}};
}

// The families of administration.md §4.3 that have a counterpart here.
void AppendPeerFamilies(const NodeFigures& node, std::vector<MetricFamily>& out) {
  const node::NodeStatus& status = node.status;
  MetricFamily active{"metasrv_raft_network_active_peers", "Open connections to peers", MetricType::Gauge, {}};
  MetricFamily unconnected{"metasrv_raft_network_fail_connect_to_peer", "Failed connects", MetricType::Gauge, {}};
  MetricFamily sent{"metasrv_raft_network_sent_bytes", "Bytes sent to peers", MetricType::Counter, {}};
  MetricFamily failed{"metasrv_raft_network_sent_failures", "Failed sends to peers", MetricType::Counter, {}};
  for (const auto& [endpoint, figures] : node.peers.peers) {
    auto labels = PeerLabels(status, endpoint);
    if (node.tls_addresses.contains(endpoint)) labels[1].value = ToString(node.tls_addresses.at(endpoint));
    const std::string to = labels[0].value.empty() ? labels[1].value : labels[0].value;
    auto& connection = active.metric.emplace_back();
    connection.label = labels;
    connection.gauge.value = figures.connected ? 1 : 0;
    auto& unreachable = unconnected.metric.emplace_back();
    unreachable.label = labels;
    unreachable.gauge.value = static_cast<double>(figures.connect_failures);
    auto& bytes = sent.metric.emplace_back();
    bytes.label = {{"to", to}};
    bytes.counter.value = static_cast<double>(figures.sent_bytes);
    auto& failures = failed.metric.emplace_back();
    failures.label = {{"to", to}};
    failures.counter.value = static_cast<double>(figures.failures);
  }
  MetricFamily received{"metasrv_raft_network_recv_bytes", "Bytes received from peers", MetricType::Counter, {}};
  for (const auto& [id, bytes] : status.received_bytes) {
    auto& from = received.metric.emplace_back();
    from.label = {{"from", std::to_string(id.value())}};
    from.counter.value = static_cast<double>(bytes);
  }
  for (MetricFamily* family : {&active, &unconnected, &sent, &failed, &received}) out.push_back(std::move(*family));
}

void AppendStateFamilies(const stores::StateFileStats& state, std::vector<MetricFamily>& out) {
  const auto gauge = [&out](const char* name, const char* help, std::uint64_t value) {
    const std::string full = std::string("metasrv_server_snapshot_") + name;
    out.push_back(SingleFamily(MetricType::Gauge, full, help, static_cast<double>(value)));
  };
  const std::uint64_t blocks = std::max<std::uint64_t>(state.blocks, 1);
  gauge("block_count", "Blocks of the state on disk", state.blocks);
  gauge("data_size", "Bytes of the state's data on disk", state.data_bytes);
  gauge("index_size", "Bytes of the state's indexes on disk", state.index_bytes);
  gauge("avg_block_size", "Bytes per block", state.data_bytes / blocks);
  gauge("avg_keys_per_block", "Rows per block", state.rows / blocks);
  gauge("read_block", "Blocks read", state.cache_hits + state.cache_misses);
  gauge("read_block_from_cache", "Blocks read from the cache", state.cache_hits);
  gauge("read_block_from_disk", "Blocks read from disk", state.cache_misses);
}

// Ours, not upstream's: how far each member is behind, as this leader knows it.
void AppendReplicationFamilies(const node::NodeStatus& status, std::vector<MetricFamily>& out) {
  MetricFamily lag{"metasrv_raft_replication_lag", "Entries that a member is known to miss", MetricType::Gauge, {}};
  const std::uint64_t end = status.raft.last ? status.raft.last->index.value() + 1 : 0;
  for (const auto& [id, matched] : status.raft.replication) {
    auto& metric = lag.metric.emplace_back();
    metric.label = {{"to", std::to_string(id.value())}};
    metric.gauge.value = static_cast<double>(end - (matched ? matched->index.value() + 1 : 0));
  }
  out.push_back(std::move(lag));
}

// Ours: whole states that went from node to node.
void AppendTransferFamilies(const node::SnapshotFigures& transfers, std::vector<MetricFamily>& out) {
  const auto add = [&out](const char* name, const char* help, std::uint64_t value) {
    out.push_back(SingleFamily(MetricType::Counter, std::string("metasrv_raft_network_snapshot_") + name, help,
                               static_cast<double>(value)));
  };
  add("sent_bytes", "Bytes of snapshots sent", transfers.sent_bytes);
  add("resent_bytes", "Of these, bytes that had been sent before", transfers.resent_bytes);
  add("recv_bytes", "Bytes of snapshots received", transfers.received_bytes);
  add("resumed", "Transfers that went on where an earlier one had ended", transfers.resumed);
}

// Ours. `node` is empty for a finding about the cluster. That series always exists, so that 0 differs from absent.
MetricFamily FindingsFamily(const std::vector<Finding>& findings) {
  std::map<std::array<std::string, 3>, double> counts;
  for (const FindingCode& code : codes::kAll) counts[{std::string(code.name), report::NameOf(code.severity), ""}] = 0;
  for (const Finding& finding : findings) {
    ++counts[{std::string(finding.code.name), report::NameOf(finding.code.severity),
              finding.node ? std::to_string(*finding.node) : ""}];
  }
  MetricFamily family{
      "metasrv_server_findings", "Findings about the cluster, as this node sees it", MetricType::Gauge, {}};
  for (const auto& [labels, count] : counts) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"code", labels[0]}, {"severity", labels[1]}, {"node", labels[2]}};
    metric.gauge.value = count;
  }
  return family;
}

MetricFamily CertificatesFamily(const std::vector<access::CertificateExpiry>& certificates) {
  MetricFamily family{"metasrv_server_certificate_expiry_timestamp_seconds",
                      "End of the validity of a certificate in use, since 1970",
                      MetricType::Gauge,
                      {}};
  for (const access::CertificateExpiry& certificate : certificates) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"file", certificate.file}};
    metric.gauge.value = static_cast<double>(certificate.not_after);
  }
  return family;
}

void AppendProcessFamilies(const io::ProcessUsage& usage, std::vector<MetricFamily>& out) {
  const auto add = [&out](const char* name, const char* help, std::optional<double> value,
                          MetricType type = MetricType::Gauge) {
    if (value) out.push_back(SingleFamily(type, std::string("process_") + name, help, *value));
  };
  add("cpu_seconds", "User and system CPU time", usage.cpu_seconds, MetricType::Counter);
  add("start_time_seconds", "Start of the process, since 1970", usage.start_time_seconds);
  add("resident_memory_bytes", "Resident memory", usage.resident_bytes);
  add("virtual_memory_bytes", "Virtual memory", usage.virtual_bytes);
  add("threads", "Threads of the process", usage.threads);
  add("open_fds", "Open file descriptors", usage.open_files);
  add("max_fds", "Limit of open file descriptors", usage.files_max);
}

// Node and trace know peers by their ids; administration.md §4.3 wants to see where they are.
void NameSenders(const std::map<NodeId, meta::Node>& nodes, std::vector<MetricFamily>& families) {
  for (MetricFamily& family : families) {
    for (auto& metric : family.metric) {
      for (auto& label : metric.label) {
        if (label.name != "from") continue;
        const auto node = std::ranges::find_if(
            nodes, [&](const auto& entry) { return std::to_string(entry.first.value()) == label.value; });
        if (node == nodes.end()) continue;
        label.value = ToString(node::EndpointOf(node->second));
      }
    }
  }
}

MetricFamily RefusalsFamily(const net::Refusals& refusals) {
  MetricFamily family{
      "metasrv_server_refusals", "Connections and calls that a limit has refused", MetricType::Counter, {}};
  for (const net::Limit limit : net::kLimits) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"limit", ToString(limit)}};
    metric.counter.value = static_cast<double>(refusals.count(limit));
  }
  return family;
}

MetricFamily PlainTextFamily(const std::array<Tally, access::kPorts.size()>& counts) {
  MetricFamily family{
      "metasrv_server_plaintext_requests", "Requests that arrived without TLS", MetricType::Counter, {}};
  for (const access::Port port : access::kPorts) {
    auto& metric = family.metric.emplace_back();
    metric.label = {{"port", ToString(port)}};
    metric.counter.value = static_cast<double>(counts.at(std::to_underlying(port)).value());
  }
  return family;
}

}  // namespace

void Metrics::Count(AccessCounter counter, const std::string& label) {
  struct Family {
    const char* name;
    const char* label;
    const char* help;
  };
  static constexpr std::array<Family, 8> kFamilies{{
      {"metasrv_meta_network_authenticated", "username", "Handshakes with the right password"},
      {"metasrv_meta_network_unauthenticated_passed", "reason", "Handshakes let through without the right password"},
      {"metasrv_raft_network_unauthenticated_passed", "reason", "Raft calls let through without an accepted secret"},
      {"metasrv_raft_network_unauthenticated_refused", "reason", "Raft calls refused without an accepted secret"},
      {"metasrv_server_access_refused", "kind", "Logins and calls that the access policy has refused"},
      {"metasrv_admin_authenticated", "name", "Admin requests with the token of that name"},
      {"metasrv_admin_unauthenticated_passed", "reason", "Admin requests let through without an accepted token"},
      {"metasrv_admin_unauthenticated_refused", "reason", "Admin requests refused without an accepted token"},
  }};
  const Family& family = kFamilies.at(std::to_underlying(counter));
  auto& series = prometheus::BuildCounter().Name(family.name).Help(family.help).Register(registry_);
  series.Add({{family.label, label}}).Increment();
}

void Metrics::SetExposures(const std::vector<access::Exposure>& exposures) {
  auto& family =
      prometheus::BuildGauge()
          .Name("metasrv_server_access_open")
          .Help("1 when a caller without credentials can read, write or send control requests through the port")
          .Register(registry_);
  for (const access::Exposure& exposure : exposures) {
    family.Add({{"port", ToString(exposure.port)}, {"action", exposure.ability}}).Set(exposure.is_open ? 1 : 0);
  }
}

void Metrics::SetMemoryBudget(std::uint64_t bytes) {
  prometheus::BuildGauge()
      .Name("metasrv_server_memory_budget_bytes")
      .Help("Memory that caches and buffers are sized from")
      .Register(registry_)
      .Add({})
      .Set(static_cast<double>(bytes));
}

std::string Metrics::Render(const NodeFigures& figures, const TraceMetrics& events, MetricsFormat format) const {
  std::vector<MetricFamily> families;
  AppendServerFamilies(figures.status, families);
  AppendStateFamilies(figures.state, families);
  AppendStorageFamilies(figures.status, families);
  AppendPeerFamilies(figures, families);
  AppendReplicationFamilies(figures.status, families);
  AppendTransferFamilies(figures.status.transfers, families);
  families.push_back(
      HistogramFamily("metasrv_server_loop_turn_ms", "Duration of turns of the event loop", figures.loop));
  families.push_back(FindingsFamily(figures.findings));
  families.push_back(CertificatesFamily(figures.certificates));
  families.push_back(RefusalsFamily(refusals_));
  families.push_back(PlainTextFamily(plain_text_));
  AppendProcessFamilies(figures.process, families);
  if (figures.archive) AppendArchiveFamilies(*figures.archive, families);
  std::ranges::move(events.Collect(), std::back_inserter(families));
  NameSenders(figures.status.nodes, families);
  calls_.Collect(families);
  std::ranges::move(registry_.Collect(), std::back_inserter(families));
  return ToOpenMetrics(families, format);
}

}  // namespace metasrv::server
