#include "process/exit.h"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <new>
#include <system_error>
#include <thread>

#include "common/terminal_text.h"
#include "io/real/daemon/signals.h"
#include "io/real/posix/thread_workers.h"
#include "logging/log.h"

namespace metasrv {
namespace {

constexpr std::chrono::seconds kExitTimeout{10};

// The terminate handler. The system can refuse a thread or memory at any call site, and no caller could continue
// without it, so these exceptions are explained here.
[[noreturn]] void OnTerminate() {
  io::KillProcessAfter(kExitTimeout.count());  // the write to standard error may block
  logging::AwaitLog();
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
    std::_Exit(kFailure);
  } catch (const std::bad_alloc&) {
    std::cerr << "Error: the system gives this process no further memory: raise its limit, or lower `memory_budget`, "
                 "`snapshot_db_block_cache_size` and `log_cache_capacity`"
              << std::endl;
    std::_Exit(kFailure);
  } catch (const std::exception& error) {
    std::cerr << "Error: " << error.what() << std::endl;
  }
  std::abort();
}

// Flushes the log before the process dies of SIGABRT, which may come from a library, a failed CHECK or a supervisor.
void FlushLogAndDie(int signal) {
  logging::AwaitLog();
  std::signal(signal, SIG_DFL);
  std::raise(signal);
}

}  // namespace

void InstallCrashHandlers() {
  std::set_terminate(OnTerminate);
  std::signal(SIGABRT, FlushLogAndDie);
}

int Fail(const std::string& text) {
  logging::LogError(text);
  logging::CloseLog();
  PrintMessage(std::cerr, "Error: " + text);
  return kFailure;
}

void SetExitDeadline(int exit_status) {
  try {
    io::RunDetached("exit", [exit_status] {
      std::this_thread::sleep_for(kExitTimeout);
      std::_Exit(exit_status);
    });
  } catch (const std::system_error&) {
    io::KillProcessAfter(kExitTimeout.count());  // this needs no thread
  }
}

}  // namespace metasrv
