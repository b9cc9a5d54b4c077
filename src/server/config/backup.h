#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "backup/archive/cipher.h"
#include "backup/writer/options.h"
#include "server/config/config.h"

namespace metasrv::server {

// What the table [backup] means. Requires of each function: NormaliseValues has accepted `backup`.

inline constexpr const char* kDefaultLogKeep = "1GiB";

// Without the sizes of buffers, which the memory plan sets.
[[nodiscard]] archive::ArchiverOptions ArchiverOptionsOf(const BackupConfig& backup);
// 0 while the archive is off.
[[nodiscard]] std::uint64_t LogKeepBytes(const BackupConfig& backup);

// Checks the keys against each other, and shortens the default `full_interval` to `retention`. An empty `url` turns the
// archive off, with a warning. A URL that passes holds no secret.
[[nodiscard]] std::expected<void, std::string> CheckBackupKeys(Config& config);

// None: the archive is off or not encrypted. Errors: text for the operator.
[[nodiscard]] std::expected<std::optional<archive::Key>, std::string> ReadArchiveKey(const Config& config);

}  // namespace metasrv::server
