#include "stores/open/inspect.h"

#include "common/result.h"
#include "stores/open/corruption.h"
#include "stores/open/verdict.h"

namespace metasrv::stores {
namespace {

// A log without a directory id does not count as intact: its node has never voted, so keeping it gains nothing.
io::Result<bool> HasIntactLog(const Backend& backend, const DataPaths& paths, io::EventLoop& loop) {
  const auto log = backend.OpenLog(paths, LogUse::kRead, loop);
  if (!log && (log.error().kind == io::ErrorKind::kCorrupt || log.error().kind == io::ErrorKind::kNotFound))
    return false;
  if (!log) return std::unexpected(log.error());
  ASSIGN_OR_RETURN(const auto contents, (*log)->Visit(nullptr));
  return contents.incarnation.has_value();
}

io::Result<void> InspectRepairOptions(const Backend& backend, const DataDir& directory, io::EventLoop& loop,
                                      Inspection& found) {
  ASSIGN_OR_RETURN(found.outline, ReadOutline(backend.files, directory.paths().meta));
  ASSIGN_OR_RETURN(const bool has_log, HasIntactLog(backend, directory.paths(), loop));
  found.facts.has_log_and_outline = has_log && found.outline;
  ASSIGN_OR_RETURN(found.facts.can_replace_state, directory.swap().CanReplace(DataSwap::Scope::kState));
  ASSIGN_OR_RETURN(found.facts.can_replace_directory, directory.swap().CanReplace(DataSwap::Scope::kDirectory));
  return {};
}

}  // namespace

io::Result<Inspection> Inspect(const Backend& backend, const DataDir& directory, const RepairRecord& default_record,
                               const std::optional<std::string>& open_error, io::EventLoop& loop) {
  Inspection found;
  found.facts.is_upstream = directory.is_upstream();
  if (found.facts.is_upstream) return found;
  const DataPaths& paths = directory.paths();
  ASSIGN_OR_RETURN(found.record, ReadRepairRecord(backend.files, paths.meta));
  if (!found.record.node) found.record = default_record;
  ASSIGN_OR_RETURN(found.verdict, ReadVerdict(backend.files, paths.meta));
  ASSIGN_OR_RETURN(const DataPaths newest, WithFetchedState(backend, paths));
  ASSIGN_OR_RETURN(const auto noted, ReadCorruption(backend.files, paths.meta));
  found.corruption = open_error.value_or(noted.value_or(""));
  found.facts.has_fetched_state = newest.state != paths.state;
  found.facts.has_noted_corruption = noted.has_value();
  found.facts.has_failed_to_open = open_error.has_value();
  found.facts.knows_other_voters = !found.record.voters.empty();
  found.facts.recent_repairs = found.record.RecentRepairs(backend.clock.WallNow()).size();
  if (noted || open_error) RETURN_IF_ERROR(InspectRepairOptions(backend, directory, loop, found));
  return found;
}

}  // namespace metasrv::stores
