// The server: config-and-cli.md §5.1 from top to bottom.
#include <pthread.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <new>
#include <optional>
#include <sstream>
#include <system_error>
#include <thread>

#include "client/address.h"
#include "client/terminal.h"
#include "io/posix/standard_files.h"
#include "process/large_pages.h"
#include "process/meta_process.h"
#include "process/node_ports.h"
#include "process/waiter.h"
#include "server/api/version.h"
#include "server/commands/commands.h"
#include "server/config/access.h"
#include "server/config/config.h"
#include "server/config/directory_help.h"
#include "server/config/start_check.h"
#include "server/logging/library_log.h"
#include "server/logging/log.h"

namespace {

using metasrv::AdminPort;
using metasrv::ExitReason;
using metasrv::MetaProcess;
using metasrv::Waiter;
namespace node = metasrv::node;
namespace server = metasrv::server;

constexpr int kFailure = 1;
constexpr int kUsageError = 2;
constexpr std::chrono::seconds kClosingMax{10};
// No node starts with fewer file descriptors.
constexpr std::size_t kFilesMin = 16;
// No node runs in less address space, and RocksDB crashes if certain allocations fail while it opens a database.
constexpr rlim_t kAddressSpaceMin = rlim_t{128} << 20U;

void PrintLine(const std::string& line) { std::cout << line << '\n' << std::flush; }

int Fail(const std::string& text) {
  server::LogError(text);
  server::CloseLog();
  std::cerr << "Error: " << text << '\n';
  return kFailure;
}

// The system refuses threads and memory anywhere, where no caller could go on without them.
[[noreturn]] void EndWithCause() {
  alarm(kClosingMax.count());  // standard error may hang
  server::AwaitLog();
  try {
    if (const auto cause = std::current_exception()) std::rethrow_exception(cause);
  } catch (const std::system_error& error) {
    const bool refused = error.code() == std::errc::resource_unavailable_try_again;
    std::cerr << "Error: " << error.what()
              << (refused
                      ? "; the system gives this process no further thread: raise its limit of tasks (`TasksMax` of "
                        "the unit, `ulimit -u`, the container's pids) or of memory"
                      : "")
              << std::endl;
    _exit(kFailure);
  } catch (const std::bad_alloc&) {
    std::cerr << "Error: the system gives this process no further memory: raise its limit, or lower `memory_budget`, "
                 "`snapshot_db_block_cache_size` and `log_cache_capacity`"
              << std::endl;
    _exit(kFailure);
  } catch (const std::exception& error) {
    std::cerr << "Error: " << error.what() << std::endl;
  }
  std::abort();
}

// For whoever aborts: libraries, a failed CHECK, or a supervisor from outside.
void DieWithLog(int signal) {
  server::AwaitLog();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

// A process that ends must not wait for a disk that hangs, nor for who no longer reads its output.
void ExitAtLatestAfter(std::chrono::seconds patience, int exit_code) {
  try {
    std::thread([patience, exit_code] {
      std::this_thread::sleep_for(patience);
      _exit(exit_code);
    }).detach();
  } catch (const std::system_error&) {
    alarm(patience.count());  // without a thread, SIGALRM ends the process
  }
}

void ReportShutdown() {
  server::LogInfo("Databend-meta is done shutting down");
  server::CloseLog();
  ExitAtLatestAfter(kClosingMax, 0);
  PrintLine("Databend Metasrv shutdown");
}

// Stacks count against RLIMIT_AS and RLIMIT_DATA in full, and the usual default is 8 MiB for each of some 30 threads.
// On an error the default stays.
void LimitThreadStacks() {
  constexpr std::size_t kStackBytes = std::size_t{2} << 20U;
  pthread_attr_t attributes;
  if (pthread_attr_init(&attributes) != 0) return;
  if (pthread_attr_setstacksize(&attributes, kStackBytes) == 0) pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

sigset_t HandledSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&set, signal);
  return set;
}

// A conversion or a recovery cannot be interrupted, but both survive a crash at any moment, and nothing was served yet.
[[noreturn]] void ExitDuringRecovery() {
  ReportShutdown();
  _exit(0);
}

// Receives the blocked signals on a thread of its own, for the rest of the process's life (§6.11).
void StartSignalThread(Waiter& waiter) {
  std::thread([&waiter] {
    const sigset_t set = HandledSignals();
    bool terminating = false;
    for (int signal = 0; sigwait(&set, &signal) == 0;) {
      if (signal == SIGHUP) {
        server::ReopenLog();
        server::LogInfo("Received SIGHUP: log files were opened again.");
      } else if (terminating) {
        _exit(kFailure);
      } else {
        terminating = true;
        server::LogInfo("Received termination signal.");
        server::LogInfo("Press Ctrl + C again to force shutdown.");
        if (!waiter.RequestStop()) ExitDuringRecovery();
      }
    }
  }).detach();
}

std::string OnOneLine(const std::string& json) {
  std::istringstream lines(json);
  std::string joined;
  for (std::string line; std::getline(lines >> std::ws, line);) joined += (joined.empty() ? "" : " ") + line;
  return joined;
}

// Standard error has had the warnings about the configuration already.
void LogAccess(const server::Config& config) {
  const server::access::Report report = server::DescribeAccess(config);
  std::string line;
  for (const std::string& port : report.ports) line += (line.empty() ? "Access: " : "; ") + port;
  report.warnings.empty() ? server::LogInfo(line) : server::LogWarn(line);
  for (const server::access::Warning& warning : report.warnings) server::LogWarn(ToString(warning));
  std::cerr << line + "\n";
}

void LogStart(const server::Config& config) {
  server::LogInfo("Databend Meta version: v" + metasrv::BuildName());
  server::LogInfo("Databend Meta start with config: " + OnOneLine(ShowConfig(config)));
  for (const std::string& warning : config.warnings) server::LogWarn(warning);
  for (const std::string& warning : config.value_warnings) server::LogWarn(warning);
  if (config.log_storage.on) server::LogWarn("`log.storage` is not supported and was ignored");
}

// In one write, because the log may write to standard error at the same time.
void PrintUpgrade() {
  const std::string version = server::kDataVersion;
  std::cerr << "Upgrade ondisk data if out of date: " + version +
                   "\n    Find and clean previous unfinished upgrading\n" + "Upgrade ondisk data finished: " + version +
                   "\n";
}

// Ends the process's work in order; idle connections may make the final cleaning impossible.
void CloseAndExitIfNeeded(MetaProcess& process, int exit_code) {
  if (process.Close()) return;
  server::CloseLog();
  std::cout.flush();
  _exit(exit_code);
}

int FailAndClose(MetaProcess& process, AdminPort& admin_port, const std::string& reason) {
  admin_port.SetPhase(server::Phase::kStopping);
  ExitAtLatestAfter(kClosingMax, kFailure);
  Fail(reason);
  CloseAndExitIfNeeded(process, kFailure);
  return kFailure;
}

int StopInOrder(MetaProcess& process, AdminPort& admin_port) {
  admin_port.SetPhase(server::Phase::kStopping);
  process.HandOver();
  const bool closed = process.Close();
  ReportShutdown();
  if (!closed) _exit(0);
  return 0;
}

// Why the node ended; none after a stop request.
std::optional<node::Exit> RunUntilEnd(MetaProcess& process, AdminPort& admin_port, Waiter& waiter) {
  using Step = Waiter::Step;
  auto started = process.Start({.progress = [&](const std::string& line) { waiter.Progress(line); },
                                .bootstrap_ended = [&] { waiter.Reached(Step::kBootstrapEnded); },
                                .registered = [&] { waiter.Reached(Step::kRegistered); },
                                .fatal = [&](const node::Exit& exit) { waiter.Failed(exit); }});
  waiter.BeginWaiting();
  if (started) {
    process.JoinAndRegister();
    if (waiter.WaitFor(Step::kBootstrapEnded, PrintLine)) started = process.OpenClientPort();
  }
  if (!started) {
    server::LogError("Failed to start MetaNode: " + started.error());
    return node::Exit{ExitReason::kStopped, started.error()};
  }
  if (waiter.WaitFor(Step::kRegistered, PrintLine)) {
    metasrv::EndLargePages();
    admin_port.SetPhase(server::Phase::kServing);
    PrintLine("");
    PrintLine("Databend Metasrv started");
  }
  return waiter.WaitEnd();
}

// Errors: text for the operator.
std::expected<std::unique_ptr<MetaProcess>, std::string> Open(const server::Config& config,
                                                              const server::MemoryPlan& memory, AdminPort& admin_port) {
  auto process = MetaProcess::Open(config, memory, admin_port);
  if (!process) {
    return std::unexpected(
        server::ExplainDirectory(NameOf(config, "raft_config.raft_dir"), config.raft.raft_dir, process.error()));
  }
  if (auto valid = ValidateRaft(config, (*process)->initialised()); !valid) return std::unexpected(valid.error());
  return process;
}

// The node bootstrapped a cluster that nothing was written to, and then heard from the cluster that has it as a member.
// After a crash in here the next start finds the old or an empty directory, and that cluster claims it again.
void DiscardOrExit(MetaProcess& process, AdminPort& admin_port, const node::Exit& exit) {
  admin_port.SetPhase(server::Phase::kDiscarding);
  server::LogWarn(exit.text);
  PrintLine(exit.text);
  const auto discarded = process.CloseAndDiscard();
  if (discarded) return;
  ExitAtLatestAfter(kClosingMax, kFailure);
  _exit(Fail("the data directory was not emptied: " + discarded.error()));
}

int RunNode(server::Config config, const server::MemoryPlan& memory, AdminPort& admin_port, Waiter& waiter) {
  do {
    const auto process = Open(config, memory, admin_port);
    if (!process) return Fail(process.error());
    PrintLine(server::BannerConfig(config));
    PrintUpgrade();
    const auto exit = RunUntilEnd(**process, admin_port, waiter);
    if (!exit) return StopInOrder(**process, admin_port);
    if (exit->reason != ExitReason::kDiscard) return FailAndClose(**process, admin_port, exit->text);
    DiscardOrExit(**process, admin_port, *exit);
    config.raft.single = false;
    config.raft.join = {ToString(exit->join.value())};
  } while (waiter.Reset());
  ReportShutdown();
  return 0;
}

server::MemoryPlan PlanAndLogMemory(const server::Config& config) {
  const auto system = metasrv::client::ReadSystemMemory();
  server::MemoryPlan memory = server::PlanMemory(config, system);
  server::LogInfo(ToString(memory));
  if (system.limit && system.limit->bytes < memory.budget) {
    server::LogWarn(memory.source + " is above the " + std::to_string(system.limit->bytes) + " bytes of " +
                    system.limit->source + ", so the node may run out of memory: lower it, or remove the setting");
  }
  return memory;
}

int Serve(const server::Config& config) {
  if (const std::size_t files = metasrv::RaiseFileLimit(); files < kFilesMin) {
    return Fail("Too many open files: this process may have " + std::to_string(files) +
                "; raise the limit (`LimitNOFILE` of the unit, `ulimit -n`)");
  }
  if (rlimit limit{}; getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < kAddressSpaceMin) {
    return Fail("the system gives this process no further memory than " + std::to_string(limit.rlim_cur) +
                " bytes of address space: raise the limit to 512 MiB (`LimitAS` of the unit, `ulimit -v`)");
  }
  const server::MemoryPlan memory = PlanAndLogMemory(config);
  metasrv::FitAllocatorTo(memory.budget);
  static Waiter waiter;  // the signal thread outlives this function
  StartSignalThread(waiter);
  AdminPort admin_port(config);
  PrintLine(server::BannerStart());
  return RunNode(config, memory, admin_port, waiter);
}

// The log of a command that ends by itself is what its user sees: the service's files are for the service's user.
int LeaveCluster(server::Config config) {
  if (auto valid = ValidateRaft(config, false); !valid) return Fail(valid.error());
  config.log_file.on = false;
  if (!config.log_stderr.on) config.log_stderr = {.on = true, .format = "identical"};
  if (auto opened = server::OpenLog(config); !opened) return Fail(opened.error());
  server::RouteLibraryLogs();
  for (const std::string& warning : config.warnings) server::LogWarn(warning);
  server::PrintValueWarnings(config);
  const auto left = server::Leave(config);
  server::CloseLog();
  return left ? 0 : Fail(left.error());
}

int Run(const server::Config& config, mode_t log_umask) {
  if (auto valid = ValidateLogFormats(config); !valid) return Fail(valid.error());
  if (auto valid = ValidateAddresses(config); !valid) return Fail(valid.error());
  if (!config.cmd.empty()) {
    const auto done = server::RunCommand(config);
    return done ? 0 : Fail(done.error());
  }
  if (!config.raft.leave_via.empty()) return LeaveCluster(config);
  if (auto opened = server::OpenLog(config, log_umask); !opened) return Fail(opened.error());
  server::RouteLibraryLogs();
  LogStart(config);
  const bool has_data = server::MayHoldNode(config.raft.raft_dir);
  if (auto valid = server::CheckStart(config, has_data); !valid) return Fail(valid.error());
  server::PrintValueWarnings(config);
  LogAccess(config);
  return Serve(config);
}

}  // namespace

int main(int argc, char** argv) {
  metasrv::io::ReserveClosedStandardFiles();
  metasrv::client::PreferSystemResolver();
  metasrv::BeginLargePages();
  metasrv::client::EscapeTerminalOutput();
  // The data holds secrets, so new files are private. Only the log files follow the operator's umask.
  const mode_t log_umask = umask(S_IRWXG | S_IRWXO);
  LimitThreadStacks();
  std::set_terminate(EndWithCause);
  std::signal(SIGABRT, DieWithLog);
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a file that may not grow is an error of its write
  const auto command_line = server::ParseCommandLine(argc, argv);
  if (!command_line) {
    std::cerr << command_line.error() << '\n';
    return kUsageError;
  }
  if (command_line->help || command_line->version) {
    std::cout << (command_line->help ? *command_line->help : server::VersionLines());
    return 0;
  }
  auto config = server::LoadConfig(*command_line, server::ReadProcessEnvironment);
  if (!config) return Fail(config.error());
  // Before any thread exists, so that all of them leave the signals to the one that waits for them.
  const sigset_t signals = HandledSignals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return Run(*config, log_umask);
}
