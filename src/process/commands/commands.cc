#include "process/commands/commands.h"

#include <algorithm>
#include <iostream>

#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "config/access.h"
#include "config/start_check.h"
#include "server/api/version.h"

namespace metasrv {
namespace {

constexpr std::string_view kKvApiPrefix = "kvapi::";

void PrintUsage(const std::string& command) {
  std::cerr << "Invalid cmd: " << Printable(command) << "\n"
            << "Available cmds:\n"
            << "  --cmd ver\n"
            << "    Print version and min compatible meta-client version\n"
            << "  --cmd show-config\n"
            << "    Print effective config\n";
}

}  // namespace

std::string VersionLines() {
  return "databend-meta v" + BuildName() + "(" + kCompiler + "-" + kRocksDbBuild + "-" + kBuildTime + ")\n" +
         "min-compatible-client-version: " + server::kMinClientVersion + "\n" +
         "data-version: " + server::kDataVersionLong + "\n";
}

void PrintValueWarnings(const config::Config& config) {
  for (const std::string& warning : config.value_warnings) PrintOneLine(std::cerr, "Warning: " + warning);
}

client::Access LoginOfCommand(const config::Config& config) {
  client::Access access = client::Access::OfProcess();
  const std::vector<server::access::Login> logins = config::LoginsOf(config);
  const auto writer = std::ranges::find(logins, false, &server::access::Login::is_read_only);
  const config::KvApiArguments& flags = config.kvapi;
  if (const config::KvApiArguments defaults;
      flags.username != defaults.username || flags.password != defaults.password) {
    access.user = flags.username;
    access.password = flags.password;
  } else if (writer != logins.end()) {
    access.user = writer->user;
    access.password = writer->password;
  }
  return access;
}

std::expected<int, std::string> RunCommand(const config::Config& config) {
  if (config.cmd == "ver") {
    std::cout << "version: " << kProductVersion << "\n"
              << "min-compatible-client-version: " << server::kMinClientVersion << "\n"
              << "data-version: " << server::kDataVersionLong << "\n";
  } else if (config.cmd == "show-config") {
    std::cout << "config:\n" << config::ShowConfig(config) << "\n";
    for (const std::string& warning : config.warnings) PrintOneLine(std::cerr, "Warning: " + warning);
    for (const std::string& key : config::SettingsWithoutEffect(config))
      PrintOneLine(std::cerr,
                   "Note: " + config::NameOf(config, key) + " is accepted for upstream's sake, and has no effect");
    PrintValueWarnings(config);
    // Programs ask for the defaults, too: an empty directory needs neither `single` nor `join` here.
    RETURN_IF_ERROR(config::CheckStart(config, true));
    const bool is_new_node = config.raft.leave_via.empty() && !config::MayHoldNode(config.raft.raft_dir);
    if (is_new_node && (config.raft.single || !config.raft.join.empty()))
      RETURN_IF_ERROR(config::ValidateRaft(config, false));
  } else if (config.cmd.starts_with(kKvApiPrefix)) {
    const auto done = RunKvApi(config, config.cmd.substr(kKvApiPrefix.size()), std::cout);
    if (!done) PrintOneLine(std::cerr, done.error());
    return done ? 0 : 1;
  } else {
    PrintUsage(config.cmd);
    return 1;
  }
  return 0;
}

}  // namespace metasrv
