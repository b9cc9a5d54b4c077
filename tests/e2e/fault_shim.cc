// Makes system calls fail in a process that has this library in LD_PRELOAD. A symbolic link `fail-NAME` in the working
// directory, whose target is an errno, fails every call NAME; `fail-once-NAME` fails the next call and is removed.
// The files `slow-PID` and `full-PID` make the disk of one process slow or almost full.
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

// Sets errno if the call is to fail.
bool Fails(const char* name) {
  const int before = errno;
  const std::string once = std::string("fail-once-") + name;
  std::array<char, 16> code{};
  const bool fails = (readlink(once.c_str(), code.data(), code.size() - 1) > 0 && unlink(once.c_str()) == 0) ||
                     readlink((std::string("fail-") + name).c_str(), code.data(), code.size() - 1) > 0;
  errno = fails ? static_cast<int>(std::strtol(code.data(), nullptr, 10)) : before;
  return fails;
}

bool IsMarked(const std::string& prefix) { return access((prefix + std::to_string(getpid())).c_str(), F_OK) == 0; }

template <class Function>
Function* Real(Function* /*own*/, const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

// NOLINTBEGIN(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
extern "C" {

int epoll_ctl(int epoll, int operation, int file, epoll_event* event) noexcept {
  const char* name = operation == EPOLL_CTL_ADD ? "epoll_add" : operation == EPOLL_CTL_MOD ? "epoll_mod" : "epoll_del";
  return Fails(name) ? -1 : Real(epoll_ctl, "epoll_ctl")(epoll, operation, file, event);
}

int epoll_create1(int flags) noexcept {
  return Fails("epoll_create") ? -1 : Real(epoll_create1, "epoll_create1")(flags);
}

int eventfd(unsigned count, int flags) noexcept {
  return Fails("eventfd") ? -1 : Real(eventfd, "eventfd")(count, flags);
}

int eventfd_write(int file, eventfd_t value) {
  return Fails("eventfd_write") ? -1 : Real(eventfd_write, "eventfd_write")(file, value);
}

int link(const char* from, const char* to) noexcept { return Fails("link") ? -1 : Real(link, "link")(from, to); }

DIR* opendir(const char* path) {
  return std::string_view(path).ends_with("/log") && Fails("list_log") ? nullptr : Real(opendir, "opendir")(path);
}

// Hangs instead of failing, until the test closes the FIFO `frozen`.
ssize_t pwrite(int file, const void* bytes, size_t count, off_t at) {
  if (const int fifo = open("frozen", O_RDONLY | O_CLOEXEC); fifo >= 0) {
    char ignored = 0;
    while (read(fifo, &ignored, 1) > 0) {
    }
    close(fifo);
  }
  if (IsMarked("slow-")) usleep(400'000);
  return Real(pwrite, "pwrite")(file, bytes, count, at);
}

int statvfs(const char* path, struct statvfs* found) noexcept {
  const int result = Real<int(const char*, struct statvfs*)>(nullptr, "statvfs")(path, found);
  if (result == 0 && IsMarked("full-")) found->f_bavail = (413U << 20U) / found->f_frsize;
  return result;
}

// Fails after a timeout, as with a name server that is down.
int getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** found) {
  const bool is_numeric = hints != nullptr && (hints->ai_flags & AI_NUMERICHOST) != 0;
  if (is_numeric || !Fails("getaddrinfo")) return Real(getaddrinfo, "getaddrinfo")(host, port, hints, found);
  usleep(5'000'000);
  return EAI_AGAIN;
}

int listen(int file, int backlog) noexcept { return Fails("listen") ? -1 : Real(listen, "listen")(file, backlog); }

int accept4(int file, sockaddr* address, socklen_t* size, int flags) {
  return Fails("accept") ? -1 : Real(accept4, "accept4")(file, address, size, flags);
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*run)(void*), void* argument) noexcept {
  return Fails("thread") ? errno : Real(pthread_create, "pthread_create")(thread, attributes, run, argument);
}

int open(const char* path, int flags, ...) {
  if (std::string_view(path) == "/proc/self/cgroup" && Fails("open_cgroup")) return -1;
  va_list arguments;
  va_start(arguments, flags);
  const mode_t mode = (flags & (O_CREAT | O_TMPFILE)) != 0 ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  return Real(open, "open")(path, flags, mode);
}
}
// NOLINTEND(readability-identifier-naming, readability-inconsistent-declaration-parameter-name)
