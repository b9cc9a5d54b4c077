#pragma once

#include <string>

#include "loadgen/command_line.h"
#include "loadgen/load.h"

namespace metasrv::loadgen {

// "config: Config { prefix: 0, ... }", as upstream prints it (metabench.md).
[[nodiscard]] std::string ConfigLine(const CommandLine& line);

// The three lines at the end of a run (metabench.md), and one with CPU times when processes were measured.
[[nodiscard]] std::string TextReport(const CommandLine& line, const std::string& rpc, const LoadResult& result);

// The same figures and more as one JSON object (metabench.md).
[[nodiscard]] std::string JsonReport(const CommandLine& line, const std::string& rpc, const LoadResult& result);

}  // namespace metasrv::loadgen
