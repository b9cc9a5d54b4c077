#include "io/real/posix/socket_listener.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstring>
#include <utility>

#include "io/real/posix/socket_address.h"

namespace metasrv::io {
namespace {

constexpr int kAcceptsPerTurn = 64;
constexpr Duration kPause = Duration::Millis(200);
// A single pause is not logged, because connections often become idle meanwhile and can then be closed.
constexpr int kPausesBeforeWarning = 2;
// The pause while TLS certificates are being reloaded.
constexpr Duration kReloadPause = Duration::Millis(2);
constexpr std::size_t kSpareDescriptors = 128;
constexpr Duration kSpareCheckInterval = Duration::Millis(500);

// Errors of accept(2) that concern one connection, which is gone.
constexpr std::array kConnectionErrors = {ECONNABORTED, ECONNRESET,  EHOSTDOWN,  EHOSTUNREACH, EINTR,  ENETDOWN, ENONET,
                                          ENETUNREACH,  ENOPROTOOPT, EOPNOTSUPP, EPERM,        EPROTO, ETIMEDOUT};
// Errors of accept(2) that closing another connection can resolve.
constexpr std::array kShortageErrors = {EMFILE, ENFILE, ENOBUFS, ENOMEM};

bool IsAmong(int error, const auto& errors) { return std::ranges::find(errors, error) != errors.end(); }

// Returns whether this process can open `count` more files under its RLIMIT_NOFILE, and true if that cannot be
// determined. The search opens nothing, because poll(2) reports POLLNVAL for a descriptor that is not open. It begins
// at the highest number, because the kernel allocates the lowest. A process that is far from the limit thus needs only
// two system calls.
bool HasFreeDescriptors(std::size_t count) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return true;
  std::array<pollfd, 128> probes{};
  std::size_t found = 0;
  for (rlim_t end = std::min<rlim_t>(limit.rlim_cur, INT_MAX); end > 0 && found < count;) {
    const std::size_t size = std::min<rlim_t>(probes.size(), end);
    for (std::size_t i = 0; i < size; ++i) probes[i] = {.fd = static_cast<int>(--end), .events = 0, .revents = 0};
    if (poll(probes.data(), size, 0) < 0) return true;
    for (std::size_t i = 0; i < size; ++i) found += (probes[i].revents & POLLNVAL) != 0 ? 1 : 0;
  }
  return found >= count;
}

}  // namespace

SocketListener::SocketListener(Sockets& shared, std::vector<int> bound, SocketSecurity security, Log log)
    : shared_(shared),
      bound_(std::move(bound)),
      security_(std::move(security)),
      log_(std::move(log)),
      error_log_(std::make_shared<ThrottledLog>(shared.clock(), log_)) {}

SocketListener::~SocketListener() {
  shared_.loop().Cancel(pause_);
  shared_.loop().Cancel(spare_check_);
  for (const WatchedFile file : watched_) shared_.loop().Forget(file);
  std::ranges::for_each(bound_, close);
}

void SocketListener::Start(Take take, EvictIdle evict_idle) {
  take_ = std::move(take);
  evict_idle_ = std::move(evict_idle);
  Resume();
  spare_check_ = shared_.loop().RunAt(shared_.clock().Now() + kSpareCheckInterval, [this] { FreeSpareDescriptors(); });
}

void SocketListener::OnReady(std::uint32_t /*events*/) {
  const SocketSecurity::Credentials credentials = security_.credentials ? security_.credentials() : nullptr;
  if (security_.credentials && credentials == nullptr) return StopAcceptingFor(kReloadPause);
  if (!LeavesSpareDescriptors() && !evict_idle_()) {
    return Pause("the remaining file descriptors are kept for the stores; raise the limit of open files");
  }
  for (const int listener : bound_) {
    for (int i = 0; i < kAcceptsPerTurn && pause_ == 0 && Accept(listener, credentials); ++i) {
      if (!LeavesSpareDescriptors()) break;
    }
  }
}

bool SocketListener::Accept(int listener, const SocketSecurity::Credentials& credentials) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  const int file = accept4(listener, reinterpret_cast<sockaddr*>(&address), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (file < 0) return errno != EAGAIN && HandleAcceptError(errno);
  failures_ = 0;
  if (pauses_ >= kPausesBeforeWarning) log_("accepts connections again");
  pauses_ = 0;
  const auto socket = std::make_shared<Socket>(shared_, AddressText(address));
  if (const auto opened = socket->Open(file, OptionalTls(credentials, security_.plain_text_too), error_log_)) {
    take_(MakeStream(socket));
  } else {
    error_log_->Add("dropped the connection of " + socket->peer() + ": epoll_ctl: " + opened.error().message() +
                    "; raise fs.epoll.max_user_watches or the memory limit");
  }
  return true;
}

// An error that keeps repeating pauses the listener whatever its kind: a security policy may deny every accept.
bool SocketListener::HandleAcceptError(int error) {
  failures_ = std::min(failures_ + 1, kAcceptsPerTurn);
  if (failures_ < kAcceptsPerTurn) {
    if (IsAmong(error, kConnectionErrors) || (IsAmong(error, kShortageErrors) && evict_idle_())) return true;
  }
  Pause(std::strerror(error));
  return false;
}

// Under a low RLIMIT_NOFILE, connections get half of the descriptors that the stores leave free, so that the node stays
// reachable.
bool SocketListener::LeavesSpareDescriptors() const {
  return HasFreeDescriptors(std::min(kSpareDescriptors, shared_.open_count()));
}

void SocketListener::FreeSpareDescriptors() {
  for (int i = 0; i < kAcceptsPerTurn; ++i) {
    if (LeavesSpareDescriptors() || !evict_idle_()) break;
  }
  spare_check_ = shared_.loop().RunAt(shared_.clock().Now() + kSpareCheckInterval, [this] { FreeSpareDescriptors(); });
}

void SocketListener::Pause(const std::string& reason) {
  if (++pauses_ == kPausesBeforeWarning) log_("accepts no connection for the moment: " + reason);
  StopAcceptingFor(kPause);
}

void SocketListener::StopAcceptingFor(Duration time) {
  for (const WatchedFile file : std::exchange(watched_, {})) shared_.loop().Forget(file);
  pause_ = shared_.loop().RunAt(shared_.clock().Now() + time, [this] { Resume(); });
}

void SocketListener::Resume() {
  pause_ = 0;
  failures_ = 0;
  for (const int listener : bound_) {
    const auto watched = shared_.loop().Watch(listener, EPOLLIN, *this);
    if (!watched) {
      return Pause("epoll_ctl: " + watched.error().message() + "; raise fs.epoll.max_user_watches or the memory limit");
    }
    watched_.push_back(*watched);
  }
}

}  // namespace metasrv::io
