#pragma once

#include <memory>
#include <string_view>

#include "ctl/offline/streams/byte_stream.h"

// Upstream's format has no end, so a backup that is cut between two lines looks whole. An export therefore never leaves
// such a text (export-format.md §2.2). A compressed one needs no help, because it ends with a checksum.
namespace metasrv::ctl {

// A plain backup in a regular file begins with kUnfinishedStart instead of kFinishedStart until all of it is durable.
// That also holds if a full disk or a power cut has ended the file at any byte. They differ only in their first byte.
inline constexpr std::string_view kFinishedStart = R"(["header")";
inline constexpr std::string_view kUnfinishedStart = R"(?"header")";

// Returns a sink for a stream, whose beginning cannot be rewritten. Until the sink is finished, each write to `target`
// ends within a line, and is small enough for a pipe to take it whole or not at all.
[[nodiscard]] std::unique_ptr<ByteSink> EndWithinLines(std::unique_ptr<ByteSink> target);

}  // namespace metasrv::ctl
