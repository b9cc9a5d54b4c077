#include "io/real/posix/socket_dialer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include "io/mutex.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::io {
namespace {

// Disables Nagle's algorithm, and lets the kernel drop a connection whose peer has been silent for five seconds. Errors
// are ignored: sandboxes lack some of these options, and the connection works without them.
void SetTcpOptions(int file) {
  const auto set = [file](int level, int name, int value) { setsockopt(file, level, name, &value, sizeof value); };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 2);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 1);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, 5000);
}

std::vector<HostAddress> HostAddresses(const Addresses& addresses) {
  std::vector<HostAddress> hosts;
  for (const sockaddr_storage& address : addresses) {
    hosts.push_back({AddressText(address), {reinterpret_cast<const char*>(&address), sizeof address}});
  }
  return hosts;
}

Addresses NativeAddresses(const std::vector<HostAddress>& hosts) {
  Addresses addresses;
  for (const HostAddress& host : hosts) std::memcpy(&addresses.emplace_back(), host.native.data(), host.native.size());
  return addresses;
}

// Tries each address in turn until one accepts the connection. The object keeps itself alive meanwhile.
class ConnectAttempt final : public FileHandler, public std::enable_shared_from_this<ConnectAttempt> {
 public:
  ConnectAttempt(Sockets& shared, const SocketSecurity& security, DialerOptions options,
                 std::shared_ptr<NameCache> names, std::string host, std::shared_ptr<Socket> socket,
                 Addresses addresses)
      : shared_(shared),
        security_(security),
        options_(std::move(options)),
        names_(std::move(names)),
        host_(std::move(host)),
        socket_(std::move(socket)),
        addresses_(std::move(addresses)) {}

  void TryNext() {
    while (!socket_->dropped() && next_ < addresses_.size()) {
      if (Connect(addresses_[next_++])) return;
    }
    if (refused_) return socket_->Close(StreamEnd::kNobody, reason_, ConnectionFault::kPortClosed);
    socket_->Close(StreamEnd::kNotReached, reason_);
  }

 private:
  // Starts a non-blocking connect. Returns false if it has failed immediately.
  bool Connect(const sockaddr_storage& address) {
    file_ = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (file_ < 0) {
      RecordError(errno);
      return false;
    }
    SetTcpOptions(file_);
    if (connect(file_, reinterpret_cast<const sockaddr*>(&address), SizeOf(address)) != 0 && errno != EINPROGRESS) {
      RecordError(errno);
      close(file_);
      return false;
    }
    const auto watched = shared_.loop().Watch(file_, EPOLLOUT, *this);
    if (!watched) {
      if (!refused_) reason_ = "epoll_ctl: " + watched.error().message();
      close(file_);
      return false;
    }
    watched_ = *watched;
    self_ = shared_from_this();
    timeout_ = shared_.loop().RunAt(shared_.clock().Now() + options_.connect_timeout, [this] { End(ETIMEDOUT); });
    return true;
  }

  void OnReady(std::uint32_t /*events*/) override {
    int error = 0;
    socklen_t size = sizeof error;
    if (getsockopt(file_, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    shared_.loop().Cancel(timeout_);
    End(error);
  }

  void End(int error) {
    const auto self = std::exchange(self_, nullptr);
    shared_.loop().Forget(watched_);
    const std::string address = AddressText(addresses_[next_ - 1]);
    if (error == 0 && !socket_->dropped()) {
      return socket_->OpenDialled(file_, OptionalTls(security_, host_), address, options_.handshake_timeout);
    }
    close(file_);
    // An address that refuses is not demoted: trying it costs no time, and its process may be restarting.
    if (error != 0 && error != ECONNREFUSED) names_->Demote(host_, address);
    RecordError(error);
    TryNext();
  }

  // Records the reason to report. A refusal takes precedence, because it is more informative than a timeout.
  void RecordError(int error) {
    if (!refused_ || error == ECONNREFUSED) reason_ = std::strerror(error);
    refused_ |= error == ECONNREFUSED;
  }

  Sockets& shared_;
  const SocketSecurity security_;
  const DialerOptions options_;
  const std::shared_ptr<NameCache> names_;
  const std::string host_;
  const std::shared_ptr<Socket> socket_;
  const Addresses addresses_;
  std::size_t next_ = 0;  // the index of the next address to try
  int file_ = -1;
  WatchedFile watched_ = 0;
  TimerId timeout_ = 0;
  bool refused_ = false;
  std::string reason_;
  std::shared_ptr<ConnectAttempt> self_;  // keeps this object alive while the loop may call it
};

}  // namespace

// Posts tasks to the event loop from any thread, and drops them once the dialer is destroyed.
class SocketDialer::Mailbox : public std::enable_shared_from_this<Mailbox> {
 public:
  explicit Mailbox(EpollLoop& loop) : loop_(&loop) {}
  void Close() {
    const MutexLock lock(mutex_);
    loop_ = nullptr;
  }
  void Post(Closure task) {
    const MutexLock lock(mutex_);
    if (loop_ == nullptr) return;
    loop_->Post([self = shared_from_this(), task = std::move(task)]() mutable {
      if (self->is_open()) task();
    });
  }

 private:
  [[nodiscard]] bool is_open() {
    const MutexLock lock(mutex_);
    return loop_ != nullptr;
  }

  Mutex mutex_;
  EpollLoop* loop_ ABSL_GUARDED_BY(mutex_);
};

SocketDialer::SocketDialer(Sockets& shared, SocketSecurity security, DialerOptions options)
    : shared_(shared),
      security_(std::move(security)),
      options_(std::move(options)),
      names_(std::make_shared<NameCache>(shared.loop(), shared.clock(),
                                         std::bind_front(&SocketDialer::LookUpInBackground, this),
                                         options_.lookup_timeout)),
      mailbox_(std::make_shared<Mailbox>(shared.loop())) {}

SocketDialer::~SocketDialer() { mailbox_->Close(); }

std::unique_ptr<Stream> SocketDialer::Dial(const Endpoint& to) {
  const auto socket = std::make_shared<Socket>(shared_, ToString(to));
  if (Addresses addresses = ParseAddress(to.host, to.port); !addresses.empty()) {
    mailbox_->Post([this, socket, to, addresses = std::move(addresses)]() mutable {
      Connect(socket, to.host, std::move(addresses));
    });
    return MakeStream(socket);
  }
  names_->Resolve(to, [this, mailbox = mailbox_, socket, host = to.host](LookupResult lookup) {
    // Using `this` is safe, because the mailbox runs no task after the dialer's destruction.
    mailbox->Post([this, socket, host, lookup = std::move(lookup)] {
      if (lookup) return Connect(socket, host, NativeAddresses(*lookup));
      const LookupError& error = lookup.error();
      socket->Close(error.is_unknown ? StreamEnd::kNobody : StreamEnd::kNotReached, error.reason, error.fault);
    });
  });
  return MakeStream(socket);
}

void SocketDialer::Demote(const Endpoint& to, const std::string& address) { names_->Demote(to.host, address); }

void SocketDialer::Connect(std::shared_ptr<Socket> socket, const std::string& host, Addresses addresses) {
  std::make_shared<ConnectAttempt>(shared_, security_, options_, names_, host, std::move(socket), std::move(addresses))
      ->TryNext();
}

// The thread is detached, because a lookup may take half a minute and must not delay the exit of the process.
void SocketDialer::LookUpInBackground(const Endpoint& name, NameCache::Done done) {
  const auto answer = [mailbox = mailbox_,
                       done = std::make_shared<NameCache::Done>(std::move(done))](LookupResult lookup) {
    mailbox->Post([done, lookup = std::move(lookup)] { (*done)(lookup); });
  };
  try {
    RunDetached("look-up", [answer, name, look_up = options_.look_up] {
      const auto found = look_up(name.host, name.port);
      answer(found ? LookupResult(HostAddresses(*found)) : std::unexpected(found.error()));
    });
  } catch (const std::system_error& error) {
    const std::string reason = std::string("no thread to look the name up: ") + error.what();
    answer(std::unexpected(LookupError{false, reason, ConnectionFault::kOther}));
  }
}

}  // namespace metasrv::io
