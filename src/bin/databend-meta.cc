// The server: config-and-cli.md §5.1 from top to bottom.

#include <csignal>
#include <iostream>
#include <sstream>
#include <utility>

#include "client/address.h"
#include "common/escape.h"
#include "common/terminal_text.h"
#include "config/access.h"
#include "config/config.h"
#include "config/start_check.h"
#include "config/tls_policy.h"
#include "io/real/daemon/huge_pages.h"
#include "io/real/daemon/signals.h"
#include "io/real/host/terminal_output.h"
#include "io/real/host/this_process.h"
#include "io/real/posix/standard_files.h"
#include "logging/library_log.h"
#include "logging/log.h"
#include "process/commands/commands.h"
#include "process/exit.h"
#include "process/serve.h"
#include "server/api/version.h"

namespace {

using metasrv::Fail;
namespace config = metasrv::config;
namespace logging = metasrv::logging;
namespace server = metasrv::server;

constexpr int kUsageError = 2;

std::string OnOneLine(const std::string& json) {
  std::istringstream lines(json);
  std::string joined;
  for (std::string line; std::getline(lines >> std::ws, line);) joined += (joined.empty() ? "" : " ") + line;
  return joined;
}

void LogAccess(const config::Config& config) {
  const server::access::Report report = config::DescribeAccess(config);
  std::string line;
  for (const std::string& part : report.lines) line += (line.empty() ? "Access: " : "; ") + part;
  report.warnings.empty() ? logging::LogInfo(line) : logging::LogWarn(line);
  for (const server::access::Warning& warning : report.warnings) logging::LogWarn(ToString(warning));
  std::cerr << line + "\n";
}

void LogStart(const config::Config& config) {
  logging::LogInfo("Databend Meta version: v" + metasrv::BuildName());
  logging::LogInfo("Databend Meta start with config: " + OnOneLine(ShowConfig(config)));
  for (const std::string& warning : config.warnings) logging::LogWarn(warning);
  for (const std::string& warning : config.value_warnings) logging::LogWarn(warning);
  if (config.log_storage.on) logging::LogWarn("`log.storage` is not supported and was ignored");
}

// The log of a command that ends by itself is what its user sees: the service's files are for the service's user.
int LeaveCluster(config::Config config) {
  if (auto valid = ValidateRaft(config, false); !valid) return Fail(valid.error());
  config.log_file.on = false;
  if (!config.log_stderr.on) config.log_stderr = {.on = true, .format = "identical"};
  if (auto opened = logging::OpenLog(config); !opened) return Fail(opened.error());
  logging::RouteLibraryLogs();
  for (const std::string& warning : config.warnings) logging::LogWarn(warning);
  metasrv::PrintValueWarnings(config);
  const auto left = metasrv::Leave(config);
  logging::CloseLog();
  return left ? 0 : Fail(left.error());
}

int Run(config::Config config, metasrv::ConfigLoader load, unsigned log_umask) {
  if (auto valid = ValidateLogFormats(config); !valid) return Fail(valid.error());
  if (auto valid = ValidateAddresses(config); !valid) return Fail(valid.error());
  // A mistake in the policy stops no `--cmd`, but a policy without groups lets no handshake succeed.
  const auto tls = config::TlsPolicyOf(config);
  if (!tls && config.cmd.empty()) return Fail(tls.error());
  metasrv::io::EnforceTlsPolicy(tls ? tls->policy : metasrv::io::TlsPolicy{.groups = {}});
  if (tls) config.value_warnings.append_range(tls->warnings);
  if (!config.cmd.empty()) {
    if (!tls) metasrv::PrintOneLine(std::cerr, "Warning: no node starts and no TLS works with " + tls.error());
    const auto done = metasrv::RunCommand(config);
    return done ? *done : Fail(done.error());
  }
  if (!config.raft.leave_via.empty()) return LeaveCluster(config);
  if (auto opened = logging::OpenLog(config, log_umask); !opened) return Fail(opened.error());
  logging::RouteLibraryLogs();
  LogStart(config);
  const bool has_data = config::MayHoldNode(config.raft.raft_dir);
  if (auto valid = config::CheckStart(config, has_data); !valid) return Fail(valid.error());
  metasrv::PrintValueWarnings(config);
  LogAccess(config);
  return metasrv::Serve(config, std::move(load));
}

}  // namespace

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::client::PreferSystemResolver();
  metasrv::io::EnableHugePages();
  metasrv::io::EscapeTerminalOutput();
  // The data holds secrets, so new files are private. Only the log files follow the operator's umask.
  const unsigned log_umask = metasrv::io::ExchangeUmask(077);
  metasrv::io::LimitThreadStacks();
  metasrv::InstallCrashHandlers();
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a file that may not grow is an error of its write
  const auto command_line = config::ParseCommandLine(argc, argv);
  if (!command_line) {
    std::cerr << metasrv::EscapeControls(command_line.error(), metasrv::LineFeeds::kKept) << '\n';
    return kUsageError;
  }
  if (command_line->help || command_line->version) {
    std::cout << (command_line->help ? *command_line->help : metasrv::VersionLines());
    return 0;
  }
  const auto load = [given = *command_line, variables = metasrv::io::ReadEnvironment()] {
    return config::LoadConfig(given, variables);
  };
  auto config = load();
  if (!config) return Fail(config.error());
  metasrv::io::BlockSignals();
  config::ResolveRaftHost(*config);
  return Run(*std::move(config), load, log_umask);
}
