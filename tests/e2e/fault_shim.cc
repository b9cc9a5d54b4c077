// Makes system calls fail in a process that has this library in LD_PRELOAD. Tests control it through files in the
// process's working directory:
// - The symbolic link `fail-NAME` makes every call NAME fail. The link's target is the errno, as a number.
// - The symbolic link `fail-once-NAME` makes only the next call fail, and is then removed.
// - The files `slow-PID` and `full-PID` make the disk appear slow or almost full to the process PID.
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

// Returns whether a test has asked for the call `name` to fail. If so, sets errno to the requested error.
bool ShouldFail(const char* name) {
  const int before = errno;
  const std::string once = std::string("fail-once-") + name;
  std::array<char, 16> code{};
  const bool fails = (readlink(once.c_str(), code.data(), code.size() - 1) > 0 && unlink(once.c_str()) == 0) ||
                     readlink((std::string("fail-") + name).c_str(), code.data(), code.size() - 1) > 0;
  errno = fails ? static_cast<int>(std::strtol(code.data(), nullptr, 10)) : before;
  return fails;
}

bool MarkerFileExists(const std::string& prefix) {
  return access((prefix + std::to_string(getpid())).c_str(), F_OK) == 0;
}

// Returns the libc function `name` that this library overrides. The first argument only supplies the function's type.
template <class Function>
Function* Real(Function* /*own*/, const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
extern "C" {

int epoll_ctl(int epoll, int operation, int file, epoll_event* event) noexcept {
  const char* name = operation == EPOLL_CTL_ADD ? "epoll_add" : operation == EPOLL_CTL_MOD ? "epoll_mod" : "epoll_del";
  return ShouldFail(name) ? -1 : Real(epoll_ctl, "epoll_ctl")(epoll, operation, file, event);
}

int epoll_create1(int flags) noexcept {
  return ShouldFail("epoll_create") ? -1 : Real(epoll_create1, "epoll_create1")(flags);
}

int eventfd(unsigned count, int flags) noexcept {
  return ShouldFail("eventfd") ? -1 : Real(eventfd, "eventfd")(count, flags);
}

int eventfd_write(int file, eventfd_t value) {
  return ShouldFail("eventfd_write") ? -1 : Real(eventfd_write, "eventfd_write")(file, value);
}

int link(const char* from, const char* to) noexcept { return ShouldFail("link") ? -1 : Real(link, "link")(from, to); }

int fsync(int file) {
  struct stat found {};
  const bool is_directory = fstat(file, &found) == 0 && S_ISDIR(found.st_mode);
  return is_directory && ShouldFail("sync_directory") ? -1 : Real(fsync, "fsync")(file);
}

DIR* opendir(const char* path) {
  return std::string_view(path).ends_with("/log") && ShouldFail("list_log") ? nullptr : Real(opendir, "opendir")(path);
}

// If the FIFO `frozen` exists, the write hangs until the test has opened and closed that FIFO.
ssize_t pwrite(int file, const void* bytes, size_t count, off_t at) {
  if (const int fifo = open("frozen", O_RDONLY | O_CLOEXEC); fifo >= 0) {
    char ignored = 0;
    while (read(fifo, &ignored, 1) > 0) {
    }
    close(fifo);
  }
  if (MarkerFileExists("slow-")) usleep(400'000);
  return Real(pwrite, "pwrite")(file, bytes, count, at);
}

int statvfs(const char* path, struct statvfs* found) noexcept {
  const int result = Real<int(const char*, struct statvfs*)>(nullptr, "statvfs")(path, found);
  if (result == 0 && MarkerFileExists("full-")) found->f_bavail = (413U << 20U) / found->f_frsize;
  return result;
}

// The injected failure takes 5 s, like the timeout of a name server that is down. Numeric lookups never fail.
int getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  const bool is_numeric = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
  if (is_numeric || !ShouldFail("getaddrinfo")) return Real(getaddrinfo, "getaddrinfo")(host, port, hints, found);
  usleep(5'000'000);
  return EAI_AGAIN;
}

int listen(int file, int backlog) noexcept { return ShouldFail("listen") ? -1 : Real(listen, "listen")(file, backlog); }

int accept4(int file, sockaddr* address, socklen_t* size, int flags) {
  return ShouldFail("accept") ? -1 : Real(accept4, "accept4")(file, address, size, flags);
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*), void* argument) noexcept {
  return ShouldFail("thread") ? errno : Real(pthread_create, "pthread_create")(thread, attributes, run, argument);
}

int open(const char* path, int flags, ...) {
  if (std::string_view(path) == "/proc/self/cgroup" && ShouldFail("open_cgroup")) return -1;
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = (flags & (O_CREAT | O_TMPFILE)) != 0 ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  return Real(open, "open")(path, flags, mode);
}
}
// NOLINTEND(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
