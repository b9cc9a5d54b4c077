#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "ctl/command_line.h"

// Which point of an archive the operator means. Errors list what the archive has, and name the remedy.
namespace metasrv::ctl {

// Of --to-time, --to-index and --history. Relative times count from now, and local ones are in this machine's zone.
[[nodiscard]] std::expected<archive::Target, std::string> TargetOf(const ArchiveSource& source);
// "entry 17", "the end of the archive", or the instant with its zone.
[[nodiscard]] std::string TargetText(const archive::Target& target);

// Errors: no history has the tag of `target`, if it has one.
[[nodiscard]] std::expected<void, std::string> CheckHistory(const archive::Catalog& catalog,
                                                            const archive::Target& target);

// Those of the history with `tag`, or of all. Oldest first.
[[nodiscard]] std::vector<const archive::Interval*> IntervalsOf(const archive::Catalog& catalog,
                                                                const std::optional<std::uint32_t>& tag);

// The newest log object of `history` if no interval reaches it, because an earlier object is missing.
[[nodiscard]] std::optional<archive::Mark> UnreachableEnd(const archive::History& history);

// The interval of `catalog` that holds `target`. Errors: none does, or several do and disagree; the target is the end,
// and a missing log object hides it. `flag`: gives the target; empty: --to-time or --to-index.
[[nodiscard]] std::expected<const archive::Interval*, std::string> SelectInterval(const archive::Catalog& catalog,
                                                                                  const archive::Target& target,
                                                                                  const std::string& flag = {});

}  // namespace metasrv::ctl
