#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "common/time.h"
#include "io/name_cache.h"
#include "io/posix/socket.h"
#include "io/posix/socket_address.h"
#include "io/stream.h"

namespace metasrv::io {

struct DialerOptions {
  Duration connect_timeout = Duration::Seconds(2);    // of one address
  Duration handshake_timeout = Duration::Seconds(5);  // of TLS
  Duration lookup_patience = NameCache::kPatience;
  // Called on a background thread, which may outlive the dialer.
  std::function<std::expected<Addresses, LookupError>(const std::string& host, std::uint16_t port)> look_up = LookUp;
};

// Makes connections: looks the name up afresh on a thread of its own, then tries its addresses one after the other
// (io/name_cache.h). A link that is dead is noticed within five seconds, also when nothing is sent.
class SocketDialer final : public Dialer {
 public:
  // `shared` outlives the dialer and its streams.
  SocketDialer(Sockets& shared, SocketSecurity security, DialerOptions options = {});
  // What is still being looked up is forgotten.
  ~SocketDialer() override;
  SocketDialer(const SocketDialer&) = delete;
  SocketDialer& operator=(const SocketDialer&) = delete;

  [[nodiscard]] std::unique_ptr<Stream> Dial(const Endpoint& to) override;
  void Demote(const Endpoint& to, const std::string& address) override;
  void Confirm(const Endpoint& to, const std::string& address) override { names_->Confirm(to, address); }

 private:
  class Mailbox;
  void LookUpAside(const Endpoint& name, NameCache::Done done);
  void Connect(std::shared_ptr<Socket> socket, const std::string& host, Addresses addresses);

  Sockets& shared_;
  const SocketSecurity security_;
  const DialerOptions options_;
  const std::shared_ptr<NameCache> names_;  // attempts may outlive the dialer
  const std::shared_ptr<Mailbox> mailbox_;
};

}  // namespace metasrv::io
