#include "io/real/posix/exhaustion.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <new>
#include <string_view>
#include <system_error>

#include "io/temporary_paths.h"

namespace metasrv::io {
namespace {

constexpr std::string_view kNoMemory =
    "Error: the system gives this process no further memory: raise its limit (`ulimit -v`, `ulimit -d`), or run the "
    "command on a larger machine\n";
constexpr std::string_view kNoThread =
    "Error: the system gives this process no further thread: raise its limit of tasks (`ulimit -u`, the container's "
    "pids) or of memory (`ulimit -v`)\n";

// The usual stacks of 8 MiB would take half of a limit of 256 MiB. Only the main thread recurses deeply.
constexpr std::size_t kSmallStackBytes = std::size_t{1} << 20U;
// The allocator asks the kernel for less than this to serve a small request.
constexpr std::size_t kHeadroomBytes = std::size_t{16} << 20U;

std::terminate_handler previous_terminate = nullptr;
std::array<struct sigaction, NSIG> previous_actions{};

// Like RemoveTree, but allocates nothing. It repeats itself, because other threads may still add files.
void RemoveWithoutMemory(int parent, const char* name) {
  constexpr int kAttemptsMax = 4;
  if (unlinkat(parent, name, 0) == 0) return;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const int directory = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0) return;
    alignas(dirent64) std::array<char, 2048> entries{};
    for (ssize_t bytes = 0; (bytes = getdents64(directory, entries.data(), entries.size())) > 0;) {
      for (ssize_t at = 0; at < bytes;) {
        const auto* const entry = reinterpret_cast<const dirent64*>(entries.data() + at);
        if (const std::string_view child = entry->d_name; child != "." && child != "..")
          RemoveWithoutMemory(directory, entry->d_name);
        at += entry->d_reclen;
      }
    }
    close(directory);
    if (unlinkat(parent, name, AT_REMOVEDIR) == 0) return;
  }
}

[[noreturn]] void ExitExhausted(std::string_view message) {
  static std::atomic_flag is_exiting;
  while (is_exiting.test_and_set()) pause();
  [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, message.data(), message.size());
  for (const std::string& path : FreezeTemporaryPaths()) RemoveWithoutMemory(AT_FDCWD, path.c_str());
  _exit(EXIT_FAILURE);
}

bool HasHeadroom() {
  void* const block = mmap(nullptr, kHeadroomBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  return block != MAP_FAILED && munmap(block, kHeadroomBytes) == 0;
}

[[noreturn]] void OnUncaughtException() {
  try {
    if (const auto cause = std::current_exception()) std::rethrow_exception(cause);
  } catch (const std::bad_alloc&) {
    ExitExhausted(kNoMemory);
  } catch (const std::system_error& error) {
    if (error.code() == std::errc::resource_unavailable_try_again) ExitExhausted(HasHeadroom() ? kNoThread : kNoMemory);
  } catch (...) {
    previous_terminate();
  }
  previous_terminate();
  std::abort();
}

// C libraries abort or use a null pointer when malloc fails, and a stack that cannot grow is a fault too. Any other
// crash goes on to the previous handler: a fault by happening again, and a signal that was sent by being raised.
void OnCrash(int signal, siginfo_t* info, void* /*context*/) {
  if (errno == ENOMEM || !HasHeadroom()) ExitExhausted(kNoMemory);
  sigaction(signal, &previous_actions[static_cast<std::size_t>(signal)], nullptr);
  if (info->si_code <= 0) static_cast<void>(std::raise(signal));
}

void HandleCrashes() {
  static std::array<char, std::size_t{64} << 10U> spare_stack;
  const stack_t stack{.ss_sp = spare_stack.data(), .ss_flags = 0, .ss_size = spare_stack.size()};
  sigaltstack(&stack, nullptr);
  struct sigaction action {};
  action.sa_sigaction = OnCrash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  for (const int signal : {SIGABRT, SIGSEGV})
    sigaction(signal, &action, &previous_actions[static_cast<std::size_t>(signal)]);
}

bool IsAddressSpaceLimited() {
  const auto is_limited = [](auto resource) {
    rlimit limit{};
    return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  };
  return is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA);
}

// Errors are ignored, because the threads then keep their usual stacks.
void ShrinkThreadStacks() {
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kSmallStackBytes);
  pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}

}  // namespace

void ExitWhenExhausted() {
  std::set_new_handler([] { ExitExhausted(kNoMemory); });
  previous_terminate = std::set_terminate(OnUncaughtException);
  HandleCrashes();
  if (IsAddressSpaceLimited()) ShrinkThreadStacks();
}

}  // namespace metasrv::io
