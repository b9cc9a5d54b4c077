#include "node/driver/import_point.h"

#include <algorithm>
#include <utility>

#include "node/wire.h"
#include "sm/layout.h"
#include "sm/read.h"
#include "sm/row_codec.h"

namespace metasrv::node {

namespace {

bool IsImportedRecord(const pb::Command& command, NodeId member) {
  const meta::CmdAddNode& add = command.add_node();
  return !command.has_time_ms() && add.overriding() && add.node_id() == member.value() &&
         !add.node().has_grpc_api_advertise_address();
}

}  // namespace

void ImportPoint::Add(const Entry& entry) {
  const bool is_membership = entry.kind == EntryKind::kMembership;
  if (entry.id.index == LogIndex(0)) {
    begins_with_import_ = !is_membership || entry.membership->identity.cluster == ClusterId();
  }
  if (candidate_) Match(entry);
  if (is_membership && !entry.membership->nodes.empty() && !entry.membership->identity.fork) {
    candidate_ = entry;
    records_ = 0;
  }
  if (entry.id.index >= applied_end_) return;
  last_applied_ = entry.id;
  if (!found_) return;
  if (const pb::Command command = NodeCommandIn(entry); command.has_add_node()) {
    own_nodes_.emplace(command.add_node().node_id());
  }
}

void ImportPoint::Match(const Entry& entry) {
  const NodeSet& members = candidate_.value().membership->nodes;
  if (!IsImportedRecord(NodeCommandIn(entry), members[records_])) return candidate_.reset();
  if (++records_ < members.size()) return;
  found_ = candidate_->id;
  own_nodes_ = {members.begin(), members.end()};
  candidate_.reset();
}

// Even an import without an import point may have a state that differs from a replay of its log.
LogIndex ImportPoint::imported_end() const {
  if (found_) return found_->index.Next();
  return std::min(LogIndex(begins_with_import_ ? 1 : 0), applied_end_);
}

sm::WriteBatch ImportPoint::FormerMembers(const sm::Reader& state) const {
  sm::WriteBatch deletions;
  // A state that was installed just before a crash has nodes that the log does not show.
  if (!found_ || (last_applied_ && sm::ReadLastApplied(state) != last_applied_)) return deletions;
  for (const auto& [id, record] : sm::ReadNodes(state)) {
    if (!own_nodes_.contains(id)) deletions.Delete(sm::NodeRow(id));
  }
  return deletions;
}

Entry AsApplied(Entry entry, const std::optional<LogId>& import_point) {
  if (!import_point || entry.id.index >= import_point->index) return entry;
  if (entry.kind != EntryKind::kNormal) return Entry::Blank(entry.id);
  auto command = sm::WithoutNodeChange(*entry.payload);
  return command ? Entry::Normal(entry.id, *std::move(command)) : entry;
}

}  // namespace metasrv::node
