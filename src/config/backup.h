#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "archive/cipher.h"
#include "archive/writer/options.h"
#include "config/config.h"

namespace metasrv::config {

// Interprets the table [backup] of the configuration. Each function requires that NormaliseValues has accepted the
// table.

inline constexpr const char* kDefaultLogKeep = "1GiB";

// Returns the archiver's options, except for the buffer sizes, which the memory plan sets.
[[nodiscard]] archive::ArchiverOptions ArchiverOptionsOf(const BackupConfig& backup);
// Returns `backup.log_keep` in bytes, or 0 if the archive is off.
[[nodiscard]] std::uint64_t LogKeepBytes(const BackupConfig& backup);

// Checks the keys against each other, and shortens the default `full_interval` to `retention`. A URL that passes this
// check contains no secret.
[[nodiscard]] std::expected<void, std::string> CheckBackupKeys(Config& config);

// Reads `backup.key_file`. Returns nullopt if the archive is off or not encrypted. Errors: a message for the operator.
[[nodiscard]] std::expected<std::optional<archive::Key>, std::string> ReadArchiveKey(const Config& config);

}  // namespace metasrv::config
