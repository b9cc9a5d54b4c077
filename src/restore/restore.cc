#include "restore/restore.h"

#include <utility>

#include "archive/full_upload.h"
#include "common/result.h"
#include "restore/log_source.h"
#include "sm/row_codec.h"
#include "stores/open/offline_stores.h"

namespace metasrv::restore {

TempStateResult ReplayFromAny(std::span<const archive::FullBackup> bases,
                              const std::function<TempStateResult(const archive::FullBackup& base)>& replay,
                              const Warn& warn) {
  for (;; bases = bases.subspan(1)) {
    TempStateResult state = replay(bases.front());
    if (state || state.error().part != Failure::Part::kBase || !state.error().IsSourceLost()) return state;
    warn(state.error().error.detail + "; looking for an older full backup");
    if (bases.size() == 1) return state;
  }
}

std::expected<void, backup::ImportError> FeedState(const TempState& state, const TakeItem& take) {
  backup::LineParser parser;
  for (pb::BackupPart& part : backup::ExportParts(archive::BackupOfState(state.Snapshot()))) {
    RETURN_IF_ERROR(take(backup::ParsePart(std::move(part), parser)));
  }
  return take(backup::EndMarker{state.replayed().state_hash});
}

std::expected<backup::ImportReport, backup::ImportError> WriteMember(const TempState& state,
                                                                     const backup::NewCluster& cluster,
                                                                     backup::SeqPlan seqs, backup::ImportSink& sink,
                                                                     const OnRows& on_rows) {
  backup::Importer importer(sink);
  RETURN_IF_ERROR(FeedState(state, [&](backup::Item&& item) {
    if (on_rows) on_rows(backup::LineCount(item));
    return importer.AddItem(std::move(item));
  }));
  return importer.Finish(cluster, seqs);
}

std::expected<backup::StateTotals, std::string> ApplyLog(stores::NewContent& content, LogIndex begin, LogIndex end,
                                                         io::Workers& workers) {
  const auto synced = content.Sync();
  if (!synced) return std::unexpected(synced.error().detail);
  stores::OfflineStores& stores = **synced;
  const auto entries = stores.log().Scan(begin, end);
  LogSource source([&entries]() -> io::Result<std::optional<Entry>> {
    std::optional<Entry> entry = entries->Next();
    if (!entry || entry->kind != EntryKind::kNormal) return entry;
    // Node changes are dropped, because the import writes the membership and the node table afterwards and removes no
    // existing row.
    auto command = sm::WithoutNodeChange(*entry->payload);
    return command ? Entry::Normal(entry->id, *std::move(command)) : entry;
  });
  ScratchState state(stores.state(), WaitOn(stores.loop()));
  if (const auto replayed = Replay(source, {}, state, *workers.Start("replay-read")); !replayed) {
    return std::unexpected(content.failure().value_or(replayed.error()).detail);
  }
  const sm::Machine& machine = state.machine();
  return backup::StateTotals{machine.last_seq().value(), machine.state_hash(), machine.row_counts()};
}

}  // namespace metasrv::restore
