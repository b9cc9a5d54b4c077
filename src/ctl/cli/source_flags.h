#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "ctl/offline/history/commands.h"
#include "ctl/offline/sources/options.h"

// The options that select a source: an archive, a backup file or a data directory. Each Add function declares options
// on `app`, which store their values in `source` during parsing.
namespace metasrv::ctl {

inline constexpr const char* kArchiveUrl =
    "URL of the archive, as in backup.url: s3://bucket/prefix or file:///directory";

// Returns the help of an option whose value is a point of the past.
[[nodiscard]] std::string PointHelp(const std::string& meaning);

// A CLI11 validator for arguments that must be UTF-8, such as keys. Stored values and file names may be any bytes.
[[nodiscard]] std::string TextOnly(const std::string& text);

// Adds --key-file and --allow-unencrypted.
std::vector<CLI::Option*> AddKeyOptions(CLI::App* app, SourceOptions& source);
// Adds the key options, --history and --temp-dir. `temp_dir` is the default that the help text shows.
std::vector<CLI::Option*> AddReplayOptions(CLI::App* app, SourceOptions& source, const std::string& temp_dir);
// Adds the replay options, --from, --to-time and --to-index, and returns --from. If `archive` is not empty, --from
// without a value means `archive`.
CLI::Option* AddSourcePoint(CLI::App* app, SourceOptions& source, const std::string& archive,
                            const std::string& temp_dir);
// Adds the source options of the commands that read a cluster's past: `history`, `get --at`, `diff` and `undo`.
std::vector<CLI::Option*> AddTimeline(CLI::App* app, TimelineSource& source);
// Adds the options that select records by the name of their object.
void AddObjectFilter(CLI::App* app, ObjectFilter& filter);
// Adds --db to the options of AddSourcePoint.
void AddBackupFile(CLI::App* app, SourceOptions& source);

}  // namespace metasrv::ctl
