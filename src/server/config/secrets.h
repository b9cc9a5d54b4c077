#pragma once

#include <expected>
#include <string>

#include "server/config/config.h"

// The settings that name a file with a secret (config-and-cli.md §2.11). Errors: the text for the operator.
namespace metasrv::server {

// The bytes of the file or pipe that the setting `name` names.
[[nodiscard]] std::expected<std::string, std::string> ReadNamedSecretFile(const std::string& name,
                                                                          const std::string& path);

// Fills each password and secret whose `_file` key is set.
[[nodiscard]] std::expected<void, std::string> ReadSecretFiles(Config& config);

}  // namespace metasrv::server
