#include "ctl/online/cluster/print.h"

#include <map>
#include <string_view>

#include "backup/format/encode.h"
#include "common/terminal_text.h"
#include "common/utf8.h"
#include "ctl/offline/terminal/time_text.h"
#include "ctl/offline/values/value_text.h"
#include "sm/layout.h"

namespace metasrv::ctl {
namespace {

void Line(std::ostream& out, std::string_view name, const std::string& value) {
  PrintOneLine(out, std::string(name) + ": " + value);
}

void Line(std::ostream& out, std::string_view name, std::uint64_t value) { Line(out, name, std::to_string(value)); }

void RaftLogLines(std::ostream& out, const meta::RaftLogStatus& log) {
  out << "RaftLog:\n";
  Line(out, "  - CacheItems", log.cache_items());
  Line(out, "  - CacheUsedSize", log.cache_used_size());
  Line(out, "  - WALTotalSize", log.wal_total_size());
  Line(out, "  - WALOpenChunkSize", log.wal_open_chunk_size());
  Line(out, "  - WALOffset", log.wal_offset());
  Line(out, "  - WALClosedChunkCount", log.wal_closed_chunk_count());
  Line(out, "  - WALClosedChunkTotalSize", log.wal_closed_chunk_total_size());
  out << "  - WALClosedChunkSizes:\n";
  for (const auto& [chunk, bytes] :
       std::map<std::string, std::uint64_t>(log.wal_closed_chunk_sizes().begin(), log.wal_closed_chunk_sizes().end())) {
    Line(out, "    - " + chunk, bytes);
  }
}

void ReplicationLines(std::ostream& out, const meta::ClusterStatus& status) {
  if (status.replication().empty()) return;
  out << "Replication:\n";
  for (const auto& [id, matched] :
       std::map<std::uint64_t, std::string>(status.replication().begin(), status.replication().end())) {
    const char* lag = matched == status.last_applied() ? "" : " *";
    PrintOneLine(out, "  - [" + std::to_string(id) + "] " + matched + lag);
  }
}

void NodeLines(std::ostream& out, std::string_view title,
               const google::protobuf::RepeatedPtrField<std::string>& nodes) {
  if (nodes.empty()) return;
  out << title << ":\n";
  for (const auto& node : nodes) PrintOneLine(out, "  - " + node);
}

std::string Optional(bool present, std::uint64_t value) {
  return present ? "Some(" + std::to_string(value) + ")" : "None";
}

std::string DebugText(bool present, const meta::SeqV& record) {
  if (!present) return "None";
  std::string meta = "None";
  if (record.has_meta()) {
    const meta::KVMeta& of = record.meta();
    meta = "Some(KVMeta { expire_at: " + Optional(of.has_expire_at(), of.expire_at()) +
           ", proposed_at_ms: " + Optional(of.has_proposed_at_ms(), of.proposed_at_ms()) +
           ", cascade_id: " + Optional(of.has_cascade_id(), of.cascade_id()) +
           ", owner_cascade_id: " + Optional(of.has_owner_cascade_id(), of.owner_cascade_id()) + " })";
  }
  return "Some(SeqV { seq: " + std::to_string(record.seq()) + ", meta: " + meta + ", data: \"[binary]\" })";
}

std::string ValueText(const std::string& bytes) { return IsUtf8(bytes) ? "'" + bytes + "'" : ByteListText(bytes); }

std::string WatchedRecord(bool present, const meta::SeqV& record) {
  if (!present) return "None";
  std::string meta;
  if (record.meta().has_expire_at()) {
    meta = "expire=" + UtcText(sm::ExpireMillis(record.meta().expire_at()));
  }
  if (record.meta().has_proposed_at_ms()) {
    meta += (meta.empty() ? "" : ", ") + ("proposed=" + UtcText(record.meta().proposed_at_ms()));
  }
  if (const std::string ids = CascadeIdsText(record.meta()); !ids.empty()) meta += (meta.empty() ? "" : ", ") + ids;
  return "(seq=" + std::to_string(record.seq()) + " [" + meta + "] " + ValueText(record.data()) + ")";
}

}  // namespace

void PrintStatus(const meta::ClusterStatus& status, std::ostream& out) {
  Line(out, "BinaryVersion", status.binary_version());
  Line(out, "DataVersion", status.data_version());
  Line(out, "RaftLogSize", status.raft_log_size());
  if (status.has_raft_log_status()) RaftLogLines(out, status.raft_log_status());
  Line(out, "SnapshotKeyCount", status.snapshot_key_count());
  Line(out, "Node", "id=" + std::to_string(status.id()) + " raft=" + status.endpoint());
  Line(out, "State", status.state());
  // Scripts take this line for the end of a restart, so a node without its place has none.
  if (status.has_leader() && !status.has_waiting()) Line(out, "Leader", status.leader());
  Line(out, "CurrentTerm", status.current_term());
  Line(out, "LastSeq", status.last_seq());
  Line(out, "LastLogIndex", status.last_log_index());
  Line(out, "LastApplied", status.last_applied());
  if (status.has_snapshot_last_log_id()) Line(out, "SnapshotLastLogID", status.snapshot_last_log_id());
  if (status.has_purged()) Line(out, "Purged", status.purged());
  ReplicationLines(out, status);
  NodeLines(out, "Voters", status.voters());
  NodeLines(out, "NonVoters", status.non_voters());
}

std::string UpsertText(const meta::TxnPutResponse& reply) {
  return "upsert-result: None: " + DebugText(reply.has_prev_value(), reply.prev_value()) + " -> " +
         DebugText(reply.has_current(), reply.current()) + "\n";
}

std::string RecordText(const std::optional<meta::SeqV>& record) {
  return DebugText(record.has_value(), record.value_or(meta::SeqV()));
}

std::string CascadeIdsText(const meta::KVMeta& meta) {
  std::string text = meta.has_cascade_id() ? "cascade_id=" + std::to_string(meta.cascade_id()) : "";
  if (!meta.has_owner_cascade_id()) return text;
  return text + (text.empty() ? "" : ", ") + "owner_cascade_id=" + std::to_string(meta.owner_cascade_id());
}

std::string GetText(const std::optional<meta::SeqV>& record) {
  return (record ? backup::ToJson(*record) : std::string("null")) + "\n";
}

void PrintWatchEvent(const meta::WatchResponse& event, std::ostream& out) {
  std::string text = std::string("received-watch-event: ") + (event.is_initialization() ? "INIT:" : "CHANGE:");
  if (!event.has_event()) return PrintData(out, text + "None");
  const auto& change = event.event();
  PrintData(out, text + "(" + change.key() + ": " + WatchedRecord(change.has_prev(), change.prev()) + " -> " +
                     WatchedRecord(change.has_current(), change.current()) + ")");
}

}  // namespace metasrv::ctl
