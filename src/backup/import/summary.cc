#include "backup/import/summary.h"

#include <algorithm>

#include "sm/row_codec.h"

namespace metasrv::backup {

void Summary::See(const Record& record) {
  if (const auto* entry = std::get_if<EntryLine>(&record)) {
    ObserveEntry(entry->entry);
  } else if (const auto* node = std::get_if<NodeIdLine>(&record)) {
    node_id_ = node->id;
  } else if (const auto* committed = std::get_if<CommittedLine>(&record)) {
    committed_ = std::max(committed_, committed->id);
  } else if (const auto* purged = std::get_if<PurgedLine>(&record)) {
    position_ = std::max(position_, purged->id);
  } else {
    ObserveState(record);
  }
}

void Summary::ObserveEntry(const Entry& entry) {
  position_ = std::max(position_, std::optional(entry.id));
  if (entry.kind == EntryKind::kMembership) log_members_ = entry.membership->nodes;
  const bool is_command = entry.kind == EntryKind::kNormal && sm::ParseCommand(*entry.payload, command_);
  const bool registers = is_command && command_.has_add_node();
  if (!registers && entry.id.index == EndOf(last_without_nodes_)) last_without_nodes_ = entry.id;
  if (!is_command) return;
  if (command_.has_upsert_kv() || command_.has_transaction() || command_.has_kv_transaction()) last_write_ = entry.id;
}

void Summary::ObserveState(const Record& record) {
  if (const auto* kv = std::get_if<KvLine>(&record)) {
    if (greatest_key_ < kv->key) greatest_key_ = kv->key;
  } else if (const auto* expire = std::get_if<ExpireLine>(&record)) {
    if (greatest_expiring_key_ < expire->value.key()) greatest_expiring_key_ = expire->value.key();
  } else if (const auto* sequences = std::get_if<SequencesLine>(&record)) {
    last_seq_ = sequences->last_seq;
  } else if (const auto* applied = std::get_if<LastAppliedLine>(&record)) {
    applied_ = applied->id;
    position_ = std::max(position_, applied_);
  } else if (const auto* membership = std::get_if<LastMembershipLine>(&record)) {
    state_members_ = FromProto(membership->membership.membership()).nodes;
  } else if (const auto* node = std::get_if<NodeLine>(&record)) {
    if (!std::ranges::count(nodes_with_address_, node->id)) nodes_with_address_.push_back(node->id);
  }
}

bool Summary::IsFromNonMember() const {
  const NodeSet members = log_members_.empty() ? state_members_.value_or(NodeSet()) : log_members_;
  return node_id_ && !members.empty() && !Contains(members, *node_id_);
}

// Terms and indexes are compared apart, because the backups may be of different clusters.
std::string Summary::SurplusOver(const Summary& other) const {
  if (HasRecords() && !other.HasRecords()) return "has records, and this export has none";
  const std::optional<LogId> end = std::max(other.position_, other.committed_);
  if (position_ && (!end || position_->index > end->index || position_->term > end->term))
    return "reaches entry " + ToString(*position_) + ", and this export does not";
  if (last_seq_.value_or(0) > other.last_seq_.value_or(0) && !other.HasUnappliedWrites())
    return "reaches seq " + std::to_string(last_seq_.value_or(0)) + ", and this export does not";
  return "";
}

std::string Summary::StateTruncationEvidence() const {
  if (greatest_expiring_key_ > greatest_key_) {
    return "the records end before the key `" + *greatest_expiring_key_ + "`, which has an expiry entry";
  }
  // Data versions before V004 write the `Sequences` line last.
  if (greatest_key_) return last_seq_ ? "" : "the state has records but no `Sequences` line";
  if (!state_members_) return last_seq_ || applied_ ? "the state ends before its `LastMembership` line" : "";
  // A node that bootstraps can take writes before it has registered, and only its log shows that no line is missing.
  if (applied_ && applied_ <= last_without_nodes_) return "";
  const auto has_address = [this](NodeId id) { return std::ranges::count(nodes_with_address_, id) > 0; };
  const bool lacks_nodes = last_seq_.value_or(0) > 0 && !std::ranges::all_of(*state_members_, has_address);
  return lacks_nodes ? "the state ends before the last of its `Nodes` lines" : "";
}

std::string Summary::TruncationEvidence() const {
  if (has_end_marker_) return "";
  if (!applied_ && committed_ > position_) return "the log ends before the committed entry " + ToString(*committed_);
  return StateTruncationEvidence();
}

}  // namespace metasrv::backup
