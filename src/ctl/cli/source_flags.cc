#include "ctl/cli/source_flags.h"

#include "common/utf8.h"
#include "usage/decimal.h"

namespace metasrv::ctl {
namespace {

CLI::Option* AddIgnoreStateHash(CLI::App* app, SourceOptions& source) {
  return app->add_flag("--ignore-state-hash", source.ignore_state_hash,
                       "Accept a replay that misses the last recorded hash");
}

CLI::Option* AddIgnoreStoreClock(CLI::App* app, SourceOptions& source) {
  return app->add_flag("--ignore-store-clock", source.ignore_store_clock,
                       "Trust the times of the entries, although the archive's storage contradicts them");
}

CLI::Option* AddPath(CLI::App* app, const char* name, SourceOptions& source, SourceOptions::Kind kind,
                     const char* help) {
  const auto take = [&source, kind](const std::string& path) {
    source.url = path;
    source.kind = kind;
  };
  return app->add_option_function<std::string>(name, take, help);
}

}  // namespace

std::string PointHelp(const std::string& meaning) {
  return meaning + ": a log index, or a time such as '2026-12-24 13:05' or '10m ago'";
}

std::string TextOnly(const std::string& text) {
  return IsUtf8(text) ? "" : "this is not UTF-8; is the terminal set to another encoding?";
}

std::vector<CLI::Option*> AddKeyOptions(CLI::App* app, SourceOptions& source) {
  return {
      app->add_option("--key-file", source.key_files,
                      "Key of an encrypted archive, as in backup.key_file; repeat it for older keys")
          ->allow_extra_args(false)
          ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll),
      app->add_flag("--allow-unencrypted", source.allows_unencrypted, "With a key, also read histories in plain text")};
}

std::vector<CLI::Option*> AddReplayOptions(CLI::App* app, SourceOptions& source, const std::string& temp_dir) {
  auto* history = app->add_option("--history", source.history, "Read only this history, as `backup status` names it");
  std::vector<CLI::Option*> options = AddKeyOptions(app, source);
  auto* temp =
      app->add_option("--temp-dir", source.temp_dir, "Directory for the temporary state; by default " + temp_dir);
  options.insert(options.end(), {history, temp});
  return options;
}

CLI::Option* AddSourcePoint(CLI::App* app, SourceOptions& source, const std::string& archive,
                            const std::string& temp_dir) {
  auto* from = app->add_option(
      "--from", source.url, "Source to replay: an archive's URL as in backup.url, a backup file, or a data directory");
  if (!archive.empty()) {
    from->description(from->get_description() + "; without a value, the context's archive");
    from->expected(0, 1)->default_str(archive);
  }
  auto* time = app->add_option("--to-time", source.to_time,
                               "Replay up to this time: RFC 3339, '2026-12-24 13:05' (local time), or '10m ago'");
  time->needs(from);
  app->add_option("--to-index", source.to_index, "Replay up to this log entry; without a target, to the end")
      ->transform(usage::Decimal())
      ->needs(from)
      ->excludes(time);
  for (CLI::Option* option : AddReplayOptions(app, source, temp_dir)) option->needs(from);
  AddIgnoreStateHash(app, source)->needs(from);
  AddIgnoreStoreClock(app, source)->needs(from);
  return from;
}

std::vector<CLI::Option*> AddTimeline(CLI::App* app, TimelineSource& source) {
  using Kind = SourceOptions::Kind;
  auto* archive = AddPath(app, "--archive", source.from, Kind::kAny, kArchiveUrl);
  auto* db = AddPath(app, "--db", source.from, Kind::kFile, "Backup file to read instead, as far as its log reaches");
  auto* directory =
      AddPath(app, "--raft-dir", source.from, Kind::kDirectory, "Data directory of a stopped node, likewise");
  db->excludes(archive);
  directory->excludes(archive, db);
  std::vector<CLI::Option*> options = AddReplayOptions(app, source.from, "$TMPDIR or /var/tmp");
  options.insert(options.end(),
                 {archive, db, directory, AddIgnoreStateHash(app, source.from), AddIgnoreStoreClock(app, source.from),
                  app->add_flag("--show-secrets", source.show_secrets, "Also print the stored bytes of each value")});
  return options;
}

void AddObjectFilter(CLI::App* app, ObjectFilter& filter) {
  std::vector<CLI::Option*> kinds;
  const auto add = [&](const char* name, std::string_view kind, const char* help) {
    const auto take = [&filter, kind](const std::string& text) {
      filter.kind = kind;
      filter.name = text;
    };
    CLI::Option* const option = app->add_option_function<std::string>(name, take, help);
    for (CLI::Option* other : kinds) option->excludes(other);
    kinds.push_back(option);
  };
  add("--table", kTableKind, "Only this table or view, as in sales.orders");
  add("--database", kDatabaseKind, "Only this database and its tables");
  add("--sql-user", kUserKind, "Only this user of Databend; --user is your own login");
  add("--role", kRoleKind, "Only this role and what it owns");
  app->add_option("--tenant", filter.tenant, "Only objects of this tenant");
}

void AddBackupFile(CLI::App* app, SourceOptions& source) {
  AddPath(app, "--db", source, SourceOptions::Kind::kFile, "Backup file to read")->excludes("--from");
}

}  // namespace metasrv::ctl
