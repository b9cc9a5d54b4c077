#pragma once

#include <expected>
#include <string>

#include "config/config.h"

// Reads the files that secret settings name (config-and-cli.md §2.11). Errors are messages for the operator.
namespace metasrv::config {

// Returns the content of the file or pipe at `path`. `name` is the setting, for the error message.
[[nodiscard]] std::expected<std::string, std::string> ReadNamedSecretFile(const std::string& name,
                                                                          const std::string& path);

// Fills each password and secret whose `_file` key is set.
[[nodiscard]] std::expected<void, std::string> ReadSecretFiles(Config& config);

}  // namespace metasrv::config
