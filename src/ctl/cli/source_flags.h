#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "ctl/history/commands.h"
#include "ctl/sources/options.h"

// The flags that name a source. Each function fills its argument while `app` parses.
namespace metasrv::ctl {

inline constexpr const char* kArchiveUrl =
    "URL of the archive, as in backup.url: s3://bucket/prefix or file:///directory";

// An unset shell variable must not select another source.
[[nodiscard]] std::string NotEmpty(const std::string& text);
// For what ends up in a field that holds text only. Values and names of files may be any bytes.
[[nodiscard]] std::string TextOnly(const std::string& text);

// --key-file and --allow-unencrypted.
std::vector<CLI::Option*> AddKeyOptions(CLI::App* app, SourceOptions& source);
// Those, with --history and --temp-dir. `temp_dir`: its default, for the help.
std::vector<CLI::Option*> AddReplayOptions(CLI::App* app, SourceOptions& source, const std::string& temp_dir);
// Those, with --from and its point. Returns --from, which without a value means `archive`, unless that is empty.
CLI::Option* AddSourcePoint(CLI::App* app, SourceOptions& source, const std::string& archive,
                            const std::string& temp_dir);
// Those of the commands over a cluster's past.
std::vector<CLI::Option*> AddTimeline(CLI::App* app, TimelineSource& source);

}  // namespace metasrv::ctl
