#include "process/serve.h"

#include <cstdlib>
#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "common/escape.h"
#include "common/terminal_text.h"
#include "io/real/daemon/huge_pages.h"
#include "io/real/daemon/predecessor.h"
#include "io/real/daemon/service_manager.h"
#include "io/real/daemon/signals.h"
#include "io/real/host/this_process.h"
#include "io/real/posix/loop_watchdog.h"
#include "logging/log.h"
#include "process/exit.h"
#include "process/file_limit.h"
#include "process/posix_platform.h"
#include "process/server_options.h"
#include "server/api/version.h"
#include "server/server.h"
#include "stores/open/waiting_loop.h"

namespace metasrv {
namespace {

using server::Step;

// A node cannot start with fewer file descriptors than this.
constexpr std::size_t kFilesMin = 16;
// A node cannot run in less address space than this. The limit is checked up front, because RocksDB crashes if certain
// allocations fail while it opens a database.
constexpr std::uint64_t kAddressSpaceMin = std::uint64_t{128} << 20U;
constexpr unsigned kStuckExitSeconds = 15;
constexpr const char* kStillRunningMessage =
    "a request to the admin port or to the archive is still running; start the node again";
constexpr Duration kOutputTimeout = Duration::Seconds(1);

// The state that survives when the server restarts within this process.
struct Process {
  stores::WaitingLoop main_tasks;
  bool is_signalled = false;  // a termination signal has arrived; only the main thread uses this
  // This thread does all printing, because a blocked standard output must delay neither the event loop nor a shutdown.
  io::ThreadWorker output{{.name = "output"}};

  void Print(std::string text) {
    output.Add([text = std::move(text)] { std::cout << text << '\n' << std::flush; });
  }
  // Like Print, but escapes the text, because it may quote a peer.
  void Report(std::string text) {
    output.Add([text = std::move(text)] { PrintMessage(std::cout, text); });
  }
};

// Receives the blocked signals until the process exits (config-and-cli.md §6.11).
[[noreturn]] void ReceiveSignals(Process& process, const std::string& raft_dir) {
  bool is_terminating = false;
  while (true) {
    if (io::AwaitSignal() == io::Signal::kHangUp) {
      logging::ReopenLog();
      logging::LogInfo("Received SIGHUP: log files were opened again.");
      continue;
    }
    if (is_terminating) std::_Exit(kFailure);
    is_terminating = true;
    // A disk that hangs must not keep this thread from the next signal.
    io::RunDetached("stop-notice", [raft_dir] { io::AnnounceStop(raft_dir); });
    logging::LogInfo("Received termination signal.");
    logging::LogInfo("Press Ctrl + C again to force shutdown.");
    process.main_tasks.Post([&process] { process.is_signalled = true; });
  }
}

int ReportShutdown(Process& process) {
  logging::LogInfo("Databend-meta is done shutting down");
  logging::CloseLog();
  SetExitDeadline(0);
  process.Print("Databend Metasrv shutdown");
  process.output.WaitForJobs(0);
  return 0;
}

// The text is printed in one write, because the log may write to standard error at the same time.
void PrintUpgradeBanner() {
  const std::string version = server::kDataVersion;
  std::cerr << "Upgrade ondisk data if out of date: " + version +
                   "\n    Find and clean previous unfinished upgrading\n" + "Upgrade ondisk data finished: " + version +
                   "\n";
}

config::MemoryPlan PlanAndLogMemory(const config::Config& config) {
  const auto system = io::ReadSystemMemory();
  config::MemoryPlan memory = config::PlanMemory(config, system);
  logging::LogInfo(ToString(memory));
  if (system.limit && system.limit->bytes < memory.budget) {
    logging::LogWarn(memory.source + " is above the " + std::to_string(system.limit->bytes) + " bytes of " +
                     system.limit->source + ", so the node may run out of memory: lower it, or remove the setting");
  }
  return memory;
}

// Runs one Server on its platform, from its start to its stop. The main thread owns it.
class ServerRun {
 public:
  ServerRun(const config::Config& config, const config::MemoryPlan& memory, AdminSockets& admin_sockets,
            CredentialWatch& credentials, Process& process)
      : config_(config),
        credentials_(credentials),
        process_(process),
        platform_(config, memory, admin_sockets, credentials) {
    const auto on_update = [this](server::AccessUpdate update) {
      platform_.loop().Post(
          [this, update = std::move(update)]() mutable { server_->ReplaceCredentials(std::move(update)); });
    };
    server::ServerOptions options = ToServerOptions(credentials.Subscribe(on_update), memory);
    site_ = options.node.site;
    server_.emplace(std::move(options), platform_,
                    server::Server::Events{.on_step = [this](Step step) { OnStepOnLoop(step); },
                                           .on_progress = [this](const std::string& line) { process_.Report(line); },
                                           .on_failure =
                                               [this](const node::Exit& exit) {
                                                 process_.main_tasks.Post([this, exit] { OnFailure(exit); });
                                               }});
  }

  // Runs the server until it stops. Returns its failure, or nullopt after a signal. Exits the process if a background
  // thread hangs.
  std::optional<node::Exit> Run() {
    RunLoop();
    credentials_.Subscribe({});
    // A thread may also be busy with a conversion or a recovery, which cannot be interrupted. Exiting is safe, because
    // both survive a crash at any moment.
    if (!platform_.StopLanes()) {
      if (failure_ && failure_->restarts()) Fail(kStillRunningMessage);
      std::_Exit(failure_ ? kFailure : ReportShutdown(process_));
    }
    return failure_;
  }

 private:
  void RunLoop() {
    io::EpollLoop& loop = platform_.loop();
    io::ThreadWorker thread({.name = "meta-loop", .priority = io::ThreadPriority::kUrgent});
    thread.Add([&loop] { loop.Run(); });
    const auto seconds = static_cast<int>(node::NodeOptions().disk_exit_after.millis() / 1000);
    // Even an idle loop completes a turn every second, so a count that stands still means that the loop is stuck.
    const io::LoopWatchdog watchdog([&loop] { return loop.turns().count(); }, Duration::Seconds(1), seconds,
                                    [=] { ExitWithStuckLoop(seconds); });
    process_.main_tasks.WaitUntil([this] { return process_.is_signalled || step_ == Step::kEnd; });
    loop.Post([this] { server_->Stop(); });
    process_.main_tasks.WaitUntil([this] { return step_ == Step::kEnd; });
    loop.Stop();
  }

  void OnStepOnLoop(Step step) {
    if (step == Step::kStartNode) WarnOfOtherId(server_->node()->id());
    if (step == Step::kRegister || (step == Step::kBootstrap && BootstrapNeedsPeers())) {
      process_.output.Add([] {
        if (const auto sent = io::NotifyReady(); !sent) logging::LogWarn(sent.error());
      });
    }
    process_.main_tasks.Post([this, step] { OnStep(step); });
  }

  // Returns whether the bootstrap may wait for other nodes. Such a node reports readiness to systemd early, because the
  // other machines may be started only after `systemctl start` has returned.
  [[nodiscard]] bool BootstrapNeedsPeers() {
    return server_->node()->MayBootstrap() && (!JoinOthers(config_).empty() || config_.backup.if_empty == "restore");
  }

  void OnStep(Step step) {
    step_ = step;
    if (step == Step::kRecover) {
      process_.Print(config::BannerConfig(config_));
      process_.output.Add(PrintUpgradeBanner);
    } else if (step == Step::kServe) {
      io::RestrictHugePages();
      process_.Print("\nDatabend Metasrv started");
    }
  }

  void WarnOfOtherId(NodeId id) const {
    if (!config_.id_was_given || id.value() == config_.raft.id) return;
    process_.output.Add([raft = config_.raft, id] {
      std::cerr << "Warning: the configured id " << raft.id << " is ignored: " << Printable(raft.raft_dir)
                << " belongs to node " << id.value() << "\n";
    });
  }

  void OnFailure(const node::Exit& exit) {
    failure_ = exit;
    if (exit.restarts()) {
      logging::LogWarn(exit.text);
      return process_.Report(exit.text);
    }
    const bool is_opening = step_ == Step::kOpenAdminPort || step_ == Step::kOpenStores;
    if (exit.reason == ExitReason::kStartFailed && !is_opening) {
      logging::LogError("Failed to start MetaNode: " + exit.text);
    }
    SetExitDeadline(kFailure);
    static_cast<void>(process_.output.WaitIdle(kOutputTimeout));  // so that the error is printed last
    Fail(exit.error == io::ErrorKind::kCorrupt ? platform_.NoteCorruption(exit.text)
                                               : WithAdvice(exit.text, exit.remedy, site_));
  }

  // Whatever has blocked the event loop may block this thread too.
  [[noreturn]] static void ExitWithStuckLoop(int seconds) {
    io::KillProcessAfter(kStuckExitSeconds);
    std::_Exit(Fail("the event loop has not run for " + std::to_string(seconds) +
                    " s; check the disks of raft_dir, of this program and of the swap space"));
  }

  const config::Config& config_;
  CredentialWatch& credentials_;
  Process& process_;
  PosixPlatform platform_;
  Site site_;
  std::optional<server::Server> server_;
  Step step_ = Step::kOpenAdminPort;
  std::optional<node::Exit> failure_;
};

std::expected<void, std::string> CheckResourceLimits() {
  if (const std::size_t files = io::RaiseFileLimit(); files < kFilesMin) {
    return std::unexpected("Too many open files: this process may have " + std::to_string(files) +
                           "; raise the limit (`LimitNOFILE` of the unit, `ulimit -n`)");
  }
  if (const std::uint64_t limit = io::AddressSpaceLimit(); limit < kAddressSpaceMin) {
    return std::unexpected("the system gives this process no further memory than " + std::to_string(limit) +
                           " bytes of address space: raise the limit to 512 MiB (`LimitAS` of the unit, `ulimit -v`)");
  }
  return {};
}

}  // namespace

int Serve(const config::Config& config, ConfigLoader load) {
  if (const auto enough = CheckResourceLimits(); !enough) return Fail(enough.error());
  const config::MemoryPlan memory = PlanAndLogMemory(config);
  io::FitAllocatorTo(memory.budget);
  static Process& process = *new Process;  // never destroyed: the signal thread runs until the process exits
  io::RunDetached("signals", [raft_dir = config.raft.raft_dir] { ReceiveSignals(process, raft_dir); });
  AdminSockets admin_sockets;
  CredentialWatch credentials(config, std::move(load));
  process.Print(config::BannerStart());
  io::AwaitPredecessor(
      config.raft.raft_dir,
      [&config] {
        const std::string text = "Waiting for the process that uses " + config.raft.raft_dir + " to end";
        logging::LogInfo(text);
        process.Report(text);
      },
      [] {
        process.main_tasks.RunReady();
        return process.is_signalled;
      });
  while (!process.is_signalled) {
    const auto failure = ServerRun(config, memory, admin_sockets, credentials, process).Run();
    if (!failure) break;
    if (!failure->restarts()) return kFailure;
  }
  return ReportShutdown(process);
}

}  // namespace metasrv
