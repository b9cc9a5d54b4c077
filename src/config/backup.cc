#include "config/backup.h"

#include <filesystem>

#include "common/result.h"
#include "common/units.h"
#include "config/rules.h"
#include "config/secrets.h"
#include "io/real/bucket/url.h"

namespace metasrv::config {
namespace {

Duration DurationOr(const std::optional<std::string>& text, Duration otherwise) {
  return text ? ParseDuration(*text).value() : otherwise;
}

bool IsWithin(const std::filesystem::path& inner, const std::filesystem::path& outer) {
  const std::filesystem::path relative = inner.lexically_normal().lexically_relative(outer.lexically_normal());
  return !relative.empty() && *relative.begin() != "..";
}

// Symbolic links are resolved only in `raft_dir`, because the archive's path may be on a mount that hangs.
bool IsInRaftDir(const std::string& path, const std::string& raft_dir) {
  std::error_code error;  // a failed call returns an empty path, for which IsWithin is false
  const std::filesystem::path absolute = std::filesystem::absolute(raft_dir, error);
  return IsWithin(path, absolute) || IsWithin(path, std::filesystem::weakly_canonical(absolute, error));
}

std::expected<void, std::string> CheckUrl(const Config& config) {
  if (!config.backup.is_on()) return {};
  const std::string name = NameOf(config, "backup.url");
  if (auto line = LineText(config.backup.url); !line) return std::unexpected(name + ": " + line.error());
  const auto location = io::ParseObjectUrl(config.backup.url);
  if (!location) return std::unexpected(name + ": " + location.error());
  const auto* directory = std::get_if<io::DirectoryLocation>(&*location);
  if (directory == nullptr || !IsInRaftDir(directory->path, config.raft.raft_dir)) return {};
  return std::unexpected(name + " is " + Shown(config.backup.url) + ", inside " +
                         NameOf(config, "raft_config.raft_dir") +
                         ", so the archive would be lost with the data: name a directory on other storage");
}

}  // namespace

archive::ArchiverOptions ArchiverOptionsOf(const BackupConfig& backup) {
  archive::ArchiverOptions options;
  options.retention = DurationOr(backup.retention, options.retention);
  options.full_interval = DurationOr(backup.full_interval, options.full_interval);
  options.upload_interval = DurationOr(backup.upload_interval, options.upload_interval);
  options.listing_interval = options.upload_interval * 15 / 2;
  return options;
}

std::uint64_t LogKeepBytes(const BackupConfig& backup) {
  if (!backup.is_on()) return 0;
  return ParseSize(backup.log_keep.value_or(kDefaultLogKeep)).value();
}

std::expected<void, std::string> CheckBackupKeys(Config& config) {
  for (const auto& [key, source] : config.sources) {
    if (config.backup.is_on() || !key.starts_with("backup.") || key == "backup.url") continue;
    return std::unexpected(NameOf(config, key) +
                           " is set but `backup.url` is not, so nothing would be archived: set the URL, or remove "
                           "the setting");
  }
  RETURN_IF_ERROR(CheckUrl(config));
  const archive::ArchiverOptions options = ArchiverOptionsOf(config.backup);
  if (options.full_interval <= options.retention) return {};
  if (!config.backup.full_interval) {
    config.backup.full_interval = config.backup.retention;
    return {};
  }
  return std::unexpected(NameOf(config, "backup.full_interval") + " is " + FormatDuration(options.full_interval) +
                         ", more than the " + FormatDuration(options.retention) + " of " +
                         NameOf(config, "backup.retention") + ": shorten the interval, or lengthen the retention");
}

std::expected<std::optional<archive::Key>, std::string> ReadArchiveKey(const Config& config) {
  const std::optional<std::string>& path = config.backup.key_file;
  if (!config.backup.is_on() || !path) return std::nullopt;
  const std::string name = NameOf(config, "backup.key_file");
  if (path->empty()) return std::unexpected(name + " is empty: name the key file, or remove the setting");
  ASSIGN_OR_RETURN(const auto content, ReadNamedSecretFile(name, *path));
  const auto key = archive::Key::Parse(content);
  if (!key) return std::unexpected(name + ": " + Shown(*path) + " holds no key: " + key.error());
  return *key;
}

}  // namespace metasrv::config
