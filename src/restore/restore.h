#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "backup/import/import.h"
#include "restore/temp_state.h"
#include "stores/open/new_content.h"

// The steps of a restore, shared by `databend-metactl` and by a node that restores itself.
namespace metasrv::restore {

using TempStateResult = std::expected<std::unique_ptr<TempState>, Failure>;

// Calls `replay` with each of `bases` in turn, until it meets a base that is neither corrupt nor missing, and returns
// the last result. Requires: `bases` is not empty.
[[nodiscard]] TempStateResult ReplayFromAny(
    std::span<const archive::FullBackup> bases,
    const std::function<TempStateResult(const archive::FullBackup& base)>& replay, const Warn& warn);

// Passes a replayed state to `take` as the items of a binary backup, up to the first error.
using TakeItem = std::function<std::expected<void, backup::ImportError>(backup::Item&& item)>;
[[nodiscard]] std::expected<void, backup::ImportError> FeedState(const TempState& state, const TakeItem& take);

// Writes a replayed state to `sink` as the data of a member of `cluster`. `on_rows` may be empty.
[[nodiscard]] std::expected<backup::ImportReport, backup::ImportError> WriteMember(const TempState& state,
                                                                                   const backup::NewCluster& cluster,
                                                                                   backup::SeqPlan seqs,
                                                                                   backup::ImportSink& sink,
                                                                                   const OnRows& on_rows = {});

// Implements ImportSink::ApplyLog for `content`: applies its log entries [begin, end) to its state.
[[nodiscard]] std::expected<backup::StateTotals, std::string> ApplyLog(stores::NewContent& content, LogIndex begin,
                                                                       LogIndex end, io::Workers& workers);

}  // namespace metasrv::restore
