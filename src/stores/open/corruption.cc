#include "stores/open/corruption.h"

#include "common/remedy_action.h"
#include "common/result.h"
#include "io/files.h"
#include "io/mutex.h"
#include "sm/read.h"
#include "stores/open/waiting_loop.h"

namespace metasrv::stores {
namespace {

constexpr std::size_t kNoteBytesMax = 4096;

}  // namespace

Remedy NoteCorruption(io::FileSystem& files, const std::string& raft_dir, const std::string& corruption) {
  using enum Remedy::Action;
  static io::Mutex mutex;
  const io::MutexLock lock(mutex);
  const std::string meta = io::JoinPath(raft_dir, kMetaDirName);
  const RepairRecord record = ReadRepairRecord(files, meta).value_or(RepairRecord());
  if (record.node && record.voters.empty()) return {kSalvage};
  if (!io::ReplaceFile(files, io::JoinPath(meta, kCorruptionMarkerName), corruption)) {
    return {.action = kMoveAwayAndJoin, .path = meta};
  }
  return {record.node ? kRestartToRefill : kRestartWithJoin};
}

io::Result<std::optional<std::string>> ReadCorruption(io::FileSystem& files, const std::string& meta) {
  auto corruption = io::ReadFile(files, io::JoinPath(meta, kCorruptionMarkerName), kNoteBytesMax);
  if (corruption) return *std::move(corruption);
  if (corruption.error().kind == io::ErrorKind::kNotFound) return std::nullopt;
  return std::unexpected(corruption.error());
}

io::Result<bool> IsCoveredBy(const sm::Epochs& epochs, const Backend& backend, const std::string& meta) {
  const DataPaths paths(meta);
  const OnLoss ignore = [](const std::string&) {};
  const auto state = backend.salvage_state(paths.state, {}, ignore);
  if (!state && state.error().kind == io::ErrorKind::kIo) return std::unexpected(state.error());
  const std::optional<LogId> applied = state ? sm::ReadLastApplied(**state) : std::nullopt;
  WaitingLoop loop;
  ASSIGN_OR_RETURN(const auto log, backend.OpenLog(paths, LogUse::kRead, loop, {applied, ignore}));
  std::optional<sm::Epochs> of_log;
  RETURN_IF_ERROR(log->Visit([&of_log](const Entry& entry) {
    if (!of_log) of_log.emplace();
    of_log->Append(entry.id, entry.kind == EntryKind::kNormal ? std::string_view(*entry.payload) : "");
  }));
  if (!applied && !of_log) return std::unexpected(io::Error{io::ErrorKind::kCorrupt, "no entry is readable"});
  return (!applied || epochs.Covers(sm::Epochs::Load(**state))) && (!of_log || epochs.Covers(*of_log));
}

}  // namespace metasrv::stores
