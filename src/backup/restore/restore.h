#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "backup/file/import/import.h"
#include "backup/restore/temp_state.h"
#include "stores/new_content.h"

// The steps of a restore, for the control tool and for a node that restores itself.
namespace metasrv::restore {

using Filled = std::expected<std::unique_ptr<TempState>, Failure>;

// What `replay` makes of the first of `bases` that is not corrupt or gone. Requires: there is one to try.
[[nodiscard]] Filled ReplayFromAny(std::span<const archive::FullBackup> bases,
                                   const std::function<Filled(const archive::FullBackup& base)>& replay,
                                   const Warn& warn);

// Writes `state` as a member of `cluster`, with its seq raised by `seq_bump`. `on_record` may be empty.
[[nodiscard]] std::expected<backup::ImportReport, backup::ImportError> WriteMember(
    const TempState& state, const backup::NewCluster& cluster, std::uint64_t seq_bump, backup::ImportSink& sink,
    const std::function<void()>& on_record = {});

// As ImportSink::ApplyLog, for `content`.
[[nodiscard]] std::expected<backup::StateTotals, std::string> ApplyLog(stores::NewContent& content, LogIndex begin,
                                                                       LogIndex end, io::Workers& workers);

}  // namespace metasrv::restore
