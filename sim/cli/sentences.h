#pragma once

#include <string>

#include "io/sim/trace_ring.h"

namespace metasrv::sim {

// Describes a trace record (`mark`) for a reader who knows Raft but not this code. For a message or a client's call,
// returns only the text of the record, because the HTML page adds the sender and the receiver.
[[nodiscard]] std::string SentenceOf(const io::Mark& mark);

}  // namespace metasrv::sim
