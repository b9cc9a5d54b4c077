#include "server/config/backup.h"

#include <algorithm>

#include "client/read_file.h"
#include "server/config/rules.h"
#include "server/config/units.h"

namespace metasrv::server {
namespace {

constexpr std::uint64_t kDefaultLogKeepBytes = std::uint64_t{1} << 30U;

Duration DurationOr(const std::optional<std::string>& text, Duration otherwise) {
  return text ? ParseDuration(*text).value() : otherwise;
}

}  // namespace

archive::ArchiverOptions ArchiverOptionsOf(const BackupConfig& backup) {
  archive::ArchiverOptions options;
  options.retention = DurationOr(backup.retention, options.retention);
  options.full_interval = DurationOr(backup.full_interval, std::min(options.full_interval, options.retention));
  options.upload_interval = DurationOr(backup.upload_interval, options.upload_interval);
  options.survey_interval = options.upload_interval * 15 / 2;
  return options;
}

std::uint64_t LogKeepBytes(const BackupConfig& backup) {
  if (!backup.is_on()) return 0;
  return backup.log_keep ? ParseSize(*backup.log_keep).value() : kDefaultLogKeepBytes;
}

std::expected<void, std::string> CheckBackupKeys(Config& config) {
  if (!config.backup.is_on() && config.sources.contains("backup.url")) {
    config.value_warnings.push_back(NameOf(config, "backup.url") + " is empty: the archive is off");
    return {};
  }
  const auto given = config.sources.lower_bound("backup.");
  if (!config.backup.is_on() && given != config.sources.end() && given->first.starts_with("backup.")) {
    return std::unexpected(NameOf(config, given->first) +
                           " is set but `backup.url` is not, so nothing would be archived: set the URL, or remove "
                           "the setting");
  }
  const archive::ArchiverOptions options = ArchiverOptionsOf(config.backup);
  if (options.full_interval <= options.retention) return {};
  return std::unexpected(NameOf(config, "backup.full_interval") + " is " + FormatDuration(options.full_interval) +
                         ", more than the " + FormatDuration(options.retention) + " of " +
                         NameOf(config, "backup.retention") + ": shorten the interval, or lengthen the retention");
}

std::expected<std::optional<archive::Key>, std::string> ReadArchiveKey(const Config& config) {
  const std::optional<std::string>& path = config.backup.key_file;
  if (!config.backup.is_on() || !path) return std::nullopt;
  const std::string name = NameOf(config, "backup.key_file");
  if (path->empty()) return std::unexpected(name + " is empty: name the key file, or remove the setting");
  const auto content = client::ReadFile(*path);
  if (!content) {
    return std::unexpected(name + ": cannot read " + Shown(*path) + ": " + content.error().message() +
                           "; correct the path, or let the user of this process read the file");
  }
  const auto key = archive::Key::Parse(*content);
  if (!key) return std::unexpected(name + ": " + Shown(*path) + " holds no key: " + key.error());
  return *key;
}

}  // namespace metasrv::server
