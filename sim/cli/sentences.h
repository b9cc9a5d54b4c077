#pragma once

#include <string>

#include "io/sim/trace_ring.h"

namespace metasrv::sim {

// A mark in words, for somebody who knows Raft and not this code. Of a message or a client's call it is only the text
// that the mark has: the page knows both ends, and puts them around it.
[[nodiscard]] std::string SentenceOf(const io::Mark& mark);

}  // namespace metasrv::sim
