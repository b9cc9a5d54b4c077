#pragma once

#include <expected>
#include <string>

#include "server/config/config.h"
#include "server/config/tls_files.h"

namespace metasrv::server {

// What a start judges before it touches data, so that `--cmd show-config` can judge the same.

// The files of the port for clients, and of the admin port.
[[nodiscard]] TlsFiles ClientTlsFiles(const Config& config);
[[nodiscard]] TlsFiles AdminTlsFiles(const Config& config);

// How the names of the log files begin. Errors: `cluster_name` does not fit into one.
[[nodiscard]] std::expected<std::string, std::string> LogFileName(const Config& config);
// NameOf the setting that has decided on the log directory.
[[nodiscard]] std::string NameOfLogDirectory(const Config& config);

// Whether a node could start with these values and with the files that they name. `has_data`: `raft_dir` holds a node,
// which needs neither `single` nor `join`. Errors: the text after "Error: ".
[[nodiscard]] std::expected<void, std::string> CheckStart(const Config& config, bool has_data);
// Known exactly only once the directory is open. Who may not look there gets the benefit of the doubt.
[[nodiscard]] bool MayHoldNode(const std::string& raft_dir);

}  // namespace metasrv::server
