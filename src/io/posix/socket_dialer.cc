#include "io/posix/socket_dialer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <mutex>
#include <system_error>
#include <utility>

#include "io/posix/thread_workers.h"

namespace metasrv::io {
namespace {

// The system gives up a connection over which nothing is heard for so long. Errors are ignored: sandboxes lack some of
// these options, and the connection works without them.
void NoticeDeadLink(int file) {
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

// Tries addresses until one answers; owns itself meanwhile.
class Attempt final : public FileHandler, public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(Sockets& shared, const SocketSecurity& security, DialerOptions options, std::shared_ptr<NameCache> names,
          std::string host, std::shared_ptr<Socket> socket, Addresses addresses)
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
    socket_->Close(refused_ ? StreamEnd::kNobody : StreamEnd::kNotReached, reason_);
  }

 private:
  // True: it is under way.
  bool Connect(const sockaddr_storage& address) {
    file_ = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (file_ < 0) return Note(errno), false;
    NoticeDeadLink(file_);
    if (connect(file_, reinterpret_cast<const sockaddr*>(&address), SizeOf(address)) != 0 && errno != EINPROGRESS) {
      Note(errno);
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
      return socket_->OpenDialled(file_, Speech(security_, host_), address, options_.handshake_timeout);
    }
    close(file_);
    // An address that refuses keeps its place: trying it costs no time, and its process may be restarting.
    if (error != 0 && error != ECONNREFUSED) names_->Demote(host_, address);
    Note(error);
    TryNext();
  }

  // Who refuses is more telling than who does not answer.
  void Note(int error) {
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
  std::size_t next_ = 0;
  int file_ = -1;
  WatchedFile watched_ = 0;
  TimerId timeout_ = 0;
  bool refused_ = false;
  std::string reason_;
  std::shared_ptr<Attempt> self_;  // while the loop may call
};

}  // namespace

// The way onto the loop, as long as there is a dialer.
class SocketDialer::Mailbox : public std::enable_shared_from_this<Mailbox> {
 public:
  explicit Mailbox(EpollLoop& loop) : loop_(&loop) {}
  void Close() {
    const std::lock_guard lock(mutex_);
    loop_ = nullptr;
  }
  void Post(Task task) {
    const std::lock_guard lock(mutex_);
    if (loop_ == nullptr) return;
    loop_->Post([self = shared_from_this(), task = std::move(task)]() mutable {
      if (self->is_open()) task();
    });
  }

 private:
  [[nodiscard]] bool is_open() {
    const std::lock_guard lock(mutex_);
    return loop_ != nullptr;
  }

  std::mutex mutex_;
  EpollLoop* loop_;
};

SocketDialer::SocketDialer(Sockets& shared, SocketSecurity security, DialerOptions options)
    : shared_(shared),
      security_(std::move(security)),
      options_(std::move(options)),
      names_(std::make_shared<NameCache>(shared.loop(), shared.clock(),
                                         std::bind_front(&SocketDialer::LookUpAside, this), options_.lookup_patience)),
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
  names_->Resolve(to, [this, mailbox = mailbox_, socket, host = to.host](Lookup lookup) {
    // The dialer lives as long as its mailbox takes tasks.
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
  std::make_shared<Attempt>(shared_, security_, options_, names_, host, std::move(socket), std::move(addresses))
      ->TryNext();
}

// A resolver may take half a minute, which nobody waits for when the process ends.
void SocketDialer::LookUpAside(const Endpoint& name, NameCache::Done done) {
  const auto answer = [mailbox = mailbox_, done = std::make_shared<NameCache::Done>(std::move(done))](Lookup lookup) {
    mailbox->Post([done, lookup = std::move(lookup)] { (*done)(lookup); });
  };
  try {
    RunDetached("look-up", [answer, name, look_up = options_.look_up] {
      const auto found = look_up(name.host, name.port);
      answer(found ? Lookup(HostAddresses(*found)) : std::unexpected(found.error()));
    });
  } catch (const std::system_error& error) {
    const std::string reason = std::string("no thread to look the name up: ") + error.what();
    answer(std::unexpected(LookupError{false, reason, ConnectionFault::kOther}));
  }
}

}  // namespace metasrv::io
