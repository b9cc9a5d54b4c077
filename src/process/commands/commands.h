#pragma once

#include <expected>
#include <ostream>
#include <string>

#include "client/access.h"
#include "config/config.h"

namespace metasrv {

// What the program does instead of serving.

// The three lines of `--version` (config-and-cli.md §3).
[[nodiscard]] std::string VersionLines();

// Runs `--cmd` (§6.6, §6.7) with its output on stdout and stderr, and returns the exit status. Errors: why a node could
// not start with the configuration that was shown.
[[nodiscard]] std::expected<int, std::string> RunCommand(const config::Config& config);

// `--cmd kvapi::<op>`: a one-shot client of `grpc_api_address`, which prints JSON. Errors: text for stderr.
[[nodiscard]] std::expected<void, std::string> RunKvApi(const config::Config& config, const std::string& operation,
                                                        std::ostream& out);

// The login of a command that calls a node: that of the flags, else the first configured one that may write, which
// every node of the cluster has, else that of the environment.
[[nodiscard]] client::Access LoginOfCommand(const config::Config& config);

// Asks the members `leave_via` one after the other to remove node `leave_id` (§6.4). Errors: the text after "Error: ".
// Requires: both are set.
[[nodiscard]] std::expected<void, std::string> Leave(const config::Config& config);

// Writes Config::value_warnings and the ConfigWarnings about security to standard error.
void PrintValueWarnings(const config::Config& config);

}  // namespace metasrv
