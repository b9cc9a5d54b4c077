#include "sim/checkers/invariants/disk_truth.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "common/join.h"
#include "node/wire.h"
#include "sim/checkers/truth/disk_ledger.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

std::string Text(const std::optional<LogId>& id) { return id ? ToString(*id) : "no entry"; }

std::string WithDisks(const Membership& membership) {
  std::string text = ToString(membership) + " of cluster " + std::to_string(membership.identity.cluster.value());
  for (const RecordedDisk& recorded : membership.identity.disks) {
    text += ", " + Name(recorded.node) + " on disk " + std::to_string(recorded.disk.value());
  }
  return text;
}

// Returns the memberships on the disk, from the newest one back to the last committed one.
std::vector<Membership> StoredMemberships(const LogImage& log, const sm::Reader& state, LogIndex commit_end,
                                          LogIndex import_point) {
  std::vector<Membership> stored;
  const std::optional<LogId> applied = sm::ReadLastApplied(state);
  for (auto entry = log.entries.rbegin(); entry != log.entries.rend(); ++entry) {
    if (entry->id.index < std::max(EndOf(applied), import_point)) break;
    if (entry->kind != EntryKind::kMembership) continue;
    stored.push_back(*entry->membership);
    if (entry->id.index < commit_end) return stored;
  }
  stored.push_back(node::FromStored(applied, sm::ReadLastMembership(state)).value_or(SnapshotMeta()).membership);
  return stored;
}

}  // namespace

void DiskTruth::OnView(const NodeView& view, const LogImage& log) {
  // After an import the log on disk is empty and ends before the state, until the node appends its first entry.
  const bool is_untouched = !log.last() && view.log->begin() == view.log->end();
  if (!is_untouched && view.log->last() != log.last()) {
    verdict_.Broken(kActsOnItsDisk, "the log of " + Name(view.id) + " ends with " + Text(view.log->last()) +
                                        ", and on its disk with " + Text(log.last()));
  }
  HardState stored = log.hard_state.value_or(HardState());
  // A crash can keep an installed snapshot but lose the term that came with it. The node then uses the snapshot's term.
  if (view.log->last_term() > stored.term) stored = {*view.log->last_term(), std::nullopt, false};
  if (view.hard_state.term == stored.term && view.hard_state.voted_for == stored.voted_for) return;
  verdict_.Broken(kActsOnItsDisk,
                  Name(view.id) + " is in " + VoteText(view.hard_state) + "; its disk holds " + VoteText(stored));
}

void DiskTruth::OnMemberships(const NodeView& view, const MembershipHistory& known, const LogImage& log,
                              const sm::Reader& state, LogIndex import_point) {
  std::vector<Membership> believed;
  static_cast<void>(known.AnyInEffectFrom(view.commit_end, [&](const Membership& membership) {
    believed.push_back(membership);
    return false;
  }));
  const std::vector<Membership> stored = StoredMemberships(log, state, view.commit_end, import_point);
  if (believed == stored && std::ranges::equal(believed, stored, {}, &Membership::identity, &Membership::identity))
    return;
  verdict_.Broken(kMembershipOfLog, Name(view.id) + " counts on " + JoinTexts(believed, ", after ", WithDisks) +
                                        "; its disk holds " + JoinTexts(stored, ", after ", WithDisks));
}

void DiskTruth::OnPurge(NodeId node, const LogId& last, const sm::Reader& durable_state) {
  const std::optional<LogId> applied = sm::ReadLastApplied(durable_state);
  if (applied && applied->index >= last.index) return;
  verdict_.Broken(kPurgeFollowsState,
                  Name(node) + " purges up to " + ToString(last) + "; its durable state ends with " + Text(applied));
}

void DiskTruth::OnSpace(const NodeView& view, bool is_full, std::size_t staged_rows) {
  const auto before = full_.extract(view.machine);
  if (!is_full) return;
  full_[view.machine] = {view.incarnation, staged_rows};
  if (!before || before.mapped().incarnation != view.incarnation || staged_rows <= before.mapped().staged_rows) return;
  verdict_.Broken(kFullDiskTakesNoState, Name(view.id) + " has " + std::to_string(staged_rows) +
                                             " rows of one, and had " + std::to_string(before.mapped().staged_rows));
}

}  // namespace metasrv::sim
