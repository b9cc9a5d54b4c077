#include "backup/replay.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <memory>
#include <span>
#include <utility>

#include "backup/knobs.h"
#include "common/check.h"
#include "common/result.h"
#include "sm/machine.h"

namespace metasrv::backup {
namespace {

void Apply(std::span<const Entry> entries, sm::Machine& machine) {
  std::deque<meta::Membership> memberships;
  std::vector<sm::LogEntry> log;
  for (const Entry& entry : entries) {
    sm::LogEntry& added = log.emplace_back();
    added.id = entry.id;
    added.is_awaited = false;
    if (entry.kind == EntryKind::kNormal) added.command = *entry.payload;
    if (entry.kind == EntryKind::kMembership) {
      added.membership = &memberships.emplace_back(ToProto(*entry.membership));
    }
  }
  CHECK(machine.Apply(log).has_value());  // only a disk can fail
}

}  // namespace

std::expected<void, std::string> Replay::Sink::WriteLog(io::LogBatch batch) {
  if (batch.node_id) log.node_id = batch.node_id;
  if (batch.hard_state) log.hard_state = batch.hard_state;
  if (batch.committed) log.committed = batch.committed;
  if (batch.reset_to) {
    log.entries.clear();
    log.purged = batch.reset_to;
  }
  std::ranges::move(batch.append, std::back_inserter(log.entries));
  if (batch.purge_to) {
    log.purged = batch.purge_to;
    std::erase_if(log.entries, [&](const Entry& entry) { return entry.id.index <= batch.purge_to->index; });
  }
  return {};
}

std::expected<void, std::string> Replay::Sink::WriteState(std::vector<sm::Row> rows) {
  sm::WriteBatch batch;
  for (auto& [key, value] : rows) batch.Put(std::move(key), std::move(value));
  CHECK(state.Write(std::move(batch)));
  return {};
}

std::expected<void, ImportError> Replay::Finish() {
  ASSIGN_OR_RETURN(const auto report, importer_.Finish());
  if (!report.lost.empty()) return std::unexpected(ImportError{.reason = report.lost});
  const std::vector<Entry>& entries = sink_.log.entries;
  const auto first = std::ranges::find_if(
      entries, [&](const Entry& entry) { return !report.last_applied || entry.id.index > report.last_applied->index; });
  std::span<const Entry> rest(first, entries.end());
  sm::Machine machine(sink_.state);
  while (!rest.empty()) {
    const std::size_t count = std::min(rest.size(), knobs.replay_batch_entries);
    Apply(rest.first(count), machine);
    rest = rest.subspan(count);
  }
  return {};
}

Exporter Replay::Lines() const {
  const io::LogContents& log = sink_.log;
  return Exporter({log.node_id.value_or(NodeId(0)), log.hard_state, log.committed, log.purged,
                   std::make_unique<io::VectorCursor>(log.entries), sink_.state.NewSnapshot()});
}

}  // namespace metasrv::backup
