#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "config/settings.h"
#include "usage/help_as.h"

namespace metasrv::config {
namespace {

constexpr int kListMax = 1'000'000;  // items after one flag
constexpr const char* kUpstreamGroup = "For upstream's scripts, without effect";

std::string HelpOf(const Setting& setting) {
  std::string help = setting.help;
  if (!setting.kind.unit.empty()) help += " (" + std::string(setting.kind.unit) + ")";
  return setting.default_text.empty() ? help : help + "; default: " + setting.default_text;
}

const char* GroupOf(const Setting& setting) {
  const std::string& key = setting.key;
  if (setting.help == std::string_view(kNoEffect)) return kUpstreamGroup;
  if (setting.is_argument() || key == "cmd" || key.contains("leave")) return "Commands that run instead of a node";
  if (key.contains("tls") || key.contains("secret") || key.contains("password") || key.contains("user") ||
      key.contains("login"))
    return "TLS and logins";
  if (key.starts_with("log.")) return "Logging";
  if (key.starts_with("backup.")) return "Continuous backup";
  return key.starts_with("raft_config.") ? "Cluster and storage" : "Ports and limits";
}

// Values are kept as text and converted by the same code as environment variables; here they are only checked, so that
// a bad one is a usage error.
void AddFlag(CLI::App& app, const Setting& setting, std::vector<FlagValue>& given) {
  const std::string name = setting.FlagName();
  const bool is_list = std::holds_alternative<std::vector<std::string>*>(setting.field);
  CLI::callback_t keep = [&given, name, &setting](const CLI::results_t& values) {
    for (const std::string& value : values) {
      if (auto done = setting.Assign(value); !done) throw CLI::ConversionError(name + ": " + done.error());
    }
    given.push_back({name, values});
    return true;
  };
  if (setting.sources.flag == FlagShape::kValue) {
    CLI::Option* option = app.add_option(name, keep, HelpOf(setting));
    option->type_name("<VALUE>");
    if (is_list) {
      // With "extra arguments" the library would take brackets around a value for its own.
      option->expected(1, kListMax)->allow_extra_args(false);
    } else {
      option->expected(1)->multi_option_policy(CLI::MultiOptionPolicy::Throw);
    }
    return;
  }
  CLI::Option* option = app.add_flag_callback(
      name, [] {}, HelpOf(setting));
  option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  if (setting.sources.flag == FlagShape::kSwitch) option->disable_flag_override();
}

// The library would read "-c=FILE" as a file named "=FILE", and miss the empty value of "--name=": another option would
// take the next argument for it, and a switch would be on. The last argument comes first, as the library wants them.
std::vector<std::string> Normalize(const CLI::App& app, int argc, const char* const* argv) {
  std::vector<std::string> result;
  for (int i = 1; i < argc; ++i) {
    std::string argument = argv[i];
    if (argument.starts_with("-c=")) argument.replace(0, 2, "--config-file");
    const bool has_empty_value = argument.starts_with("--") && argument.find('=') == argument.size() - 1;
    if (has_empty_value) argument.pop_back();
    const CLI::Option* option = has_empty_value ? app.get_option_no_throw(argument) : nullptr;
    if (option != nullptr && option->get_expected_max() == 0) {
      throw CLI::ArgumentMismatch(argument + ": the value behind `=` is empty");
    }
    result.push_back(std::move(argument));
    if (has_empty_value) result.emplace_back();
  }
  std::ranges::reverse(result);
  return result;
}

}  // namespace

std::expected<CommandLine, std::string> ParseCommandLine(int argc, const char* const* argv) {
  CommandLine result;
  Config scratch;
  const auto settings = SettingsOf(scratch);
  CLI::App app("databend-meta: replicated metadata service", "databend-meta");
  app.set_help_flag("-h,--help", "Print help");
  app.add_flag("-V,--version", result.version, "Print version");
  app.add_option_function<std::string>(
      "-c,--config-file", [&result](const std::string& path) { result.config_file = path; },
      "Configuration file (TOML)");
  app.add_option("--default-config-file", result.default_config_file,
                 "Configuration file if neither -c nor METASRV_CONFIG_FILE names one");
  const usage::HelpAs help_as(app, {{0, "The node has stopped on request, or the command has run"},
                                    {1, "The start or the node has failed"},
                                    {2, "Wrong usage"}});
  // The help lists the groups in the order of their first flags.
  for (const bool is_last : {false, true}) {
    for (const Setting& setting : settings) {
      if (setting.sources.flag == FlagShape::kNone || (GroupOf(setting) == kUpstreamGroup) != is_last) continue;
      AddFlag(app, setting, result.flags);
      app.get_option(setting.FlagName())->group(GroupOf(setting));
    }
  }
  try {
    app.parse(Normalize(app, argc, argv));
    if (help_as.is_asked()) result.help = help_as.Text();
    for (const Setting& setting : settings) {
      if (setting.sources.flag != FlagShape::kSwitch && setting.sources.flag != FlagShape::kOptionalValue) continue;
      const CLI::Option* option = app.get_option(setting.FlagName());
      if (option->count() == 0) continue;
      bool value = false;
      option->results(value);
      result.flags.push_back({setting.FlagName(), {value ? "true" : "false"}});
    }
  } catch (const CLI::CallForHelp&) {
    result.help = app.help();
  } catch (const CLI::ParseError& error) {
    return std::unexpected("error: " + std::string(error.what()) +
                           "\n\nUsage: databend-meta [OPTIONS]\n\nFor more information, try '--help'.");
  }
  return result;
}

}  // namespace metasrv::config
