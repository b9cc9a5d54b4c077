#pragma once

#include <cstdint>
#include <string>

#include "client.h"
#include "state.h"

namespace metasrv::loadgen {

// Runs one kind of work `count` times in sequence on one connection, for bench/instructions and bench/reads. The kinds
// are "copy", "list" and those of kOperations. Returns the number of operations, of copied files, or of listed records.
// Throws std::runtime_error if a call fails or the kind is unknown.
std::uint64_t Repeat(const std::string& address, ReadApi reads, const State& state, const std::string& kind,
                     std::uint64_t count);

}  // namespace metasrv::loadgen
