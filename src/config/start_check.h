#pragma once

#include <expected>
#include <string>

#include "config/config.h"
#include "config/tls_files.h"

namespace metasrv::config {

// The checks that a start makes before it touches any data. `--cmd show-config` makes the same checks.

// Fills Config::raft_listen_addresses. Blocks during the lookup of a name.
void ResolveRaftHost(Config& config);

// These return the TLS files of the client port and of the admin port.
[[nodiscard]] TlsFiles ClientTlsFiles(const Config& config);
[[nodiscard]] TlsFiles AdminTlsFiles(const Config& config);

// Returns the prefix of the log files' names. Errors: `cluster_name` cannot be part of a file name.
[[nodiscard]] std::expected<std::string, std::string> LogFileName(const Config& config);
// Returns NameOf for whichever of `log_dir` and `log.file.dir` has set the log directory.
[[nodiscard]] std::string NameOfLogDirectory(const Config& config);

// Checks that a node could start with these values and with the files that they name. `has_data` says that `raft_dir`
// already holds a node, which needs neither `single` nor `join`. Errors: the text after "Error: ".
[[nodiscard]] std::expected<void, std::string> CheckStart(const Config& config, bool has_data);
// Returns whether `raft_dir` appears to hold a node's data, which is certain only once the directory is open. Also
// returns true if this process may not look into the directory.
[[nodiscard]] bool MayHoldNode(const std::string& raft_dir);

}  // namespace metasrv::config
