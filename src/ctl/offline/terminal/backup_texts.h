#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl {

// What the commands around backups have in common.

// Text in double quotes with the quotes and backslashes inside escaped.
[[nodiscard]] std::string Quoted(std::string_view text);

// Returns `error`, which is about one value of --initial-cluster, with the form of such a value.
[[nodiscard]] std::string WithMemberHelp(const std::string& error);

// "0123456789abcdef", as a node shows it at /v1/cluster/state_hash.
[[nodiscard]] std::string StateHashText(std::uint64_t hash);

// The three lines that precede every use of a data directory (export-format.md §11.6). There is never anything to do:
// older directories come over by export and import.
void SayUpgradeCheck(const Terminal& terminal);

}  // namespace metasrv::ctl
