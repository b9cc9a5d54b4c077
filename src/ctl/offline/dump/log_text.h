#pragma once

#include <ostream>
#include <string>

#include "backup/format/record.h"

namespace metasrv::ctl {

// The records of a Raft log as people read them (metactl.md §6.8).

// "blank", "membership:{..}" or "normal:..". A payload that is no command becomes "Error: ..".
[[nodiscard]] std::string PayloadText(const Entry& entry);

// "<T1-N7:Q>" of a vote whose leader is established, "<T1-N7:->" of another.
[[nodiscard]] std::string VoteText(const backup::Vote& vote);

// The lines that --decode-values adds for the values an entry writes, and those that --raw adds.
void PrintDecodedValues(const Entry& entry, std::ostream& out);
void PrintRawValues(const Entry& entry, std::ostream& out);

}  // namespace metasrv::ctl
