#include "sim/checkers/tools/restore_check.h"

#include <algorithm>

#include "sim/checkers/rows_check.h"
#include "sim/checkers/truth/history.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

void ApplyRestOfLog(const DiskImage& backup, Model& model) {
  const LogIndex applied_end = EndOf(sm::ReadLastApplied(sm::MapReader(backup.state)));
  for (const Entry& entry : backup.log.entries) {
    if (entry.id.index < applied_end || entry.kind != EntryKind::kNormal) continue;
    model.Apply(ModelCommandOf(*entry.payload));
  }
}

}  // namespace

bool IsStateBehind(const DiskImage& backup) {
  const LogIndex applied_end = EndOf(sm::ReadLastApplied(sm::MapReader(backup.state)));
  return std::ranges::any_of(backup.log.entries, [applied_end](const Entry& entry) {
    return entry.id.index >= applied_end && entry.kind == EntryKind::kNormal;
  });
}

void CheckRestored(const DiskImage& restored, const DiskImage& backup, const std::map<NodeId, Endpoint>& members,
                   std::uint64_t seq_bump, Verdict& verdict) {
  CheckRowsAgree(sm::MapReader(restored.state), "after a restore", verdict);
  Model model(ModelStateOf(backup.state));
  ApplyRestOfLog(backup, model);
  const ModelState found = ModelStateOf(restored.state);
  const auto is_record = [](const auto& a, const auto& b) {
    return a.first == b.first && SameRecord(a.second, b.second);
  };
  const auto is_member = [](const auto& row, const auto& member) {
    const auto& [id, node] = row;
    return NodeId(id) == member.first && node.addr() == member.second.host && node.port() == member.second.port;
  };
  if (!std::ranges::equal(found.records, model.state().records, is_record)) {
    verdict.Broken(kRestoreKeepsState, "the records differ");
  } else if (found.features != model.state().features) {
    verdict.Broken(kRestoreKeepsState, "the features differ");
  } else if (found.last_seq != model.state().last_seq + seq_bump) {
    verdict.Broken(kRestoreKeepsState, "the seq is " + std::to_string(found.last_seq));
  } else if (sm::ReadImport(sm::MapReader(restored.state)).is_seq_raise_due() != (seq_bump == 0)) {
    verdict.Broken(kRestoreKeepsState, "exactly one of a bump and a raise must continue the seq");
  } else if (!std::ranges::equal(found.nodes, members, is_member)) {
    verdict.Broken(kRestoreKeepsState, "the node table differs");
  }
}

}  // namespace metasrv::sim
