#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "common/time.h"
#include "io/name_cache.h"
#include "io/real/posix/socket.h"
#include "io/real/posix/socket_address.h"
#include "io/stream.h"

namespace metasrv::io {

struct DialerOptions {
  Duration connect_timeout = Duration::Seconds(2);    // for each address
  Duration handshake_timeout = Duration::Seconds(5);  // for the TLS handshake
  // If a DNS lookup takes longer than this, the dial uses the previous answer.
  Duration lookup_timeout = NameCache::kLookupTimeout;
  // Called on a background thread, which may outlive the dialer.
  std::function<std::expected<Addresses, LookupError>(const std::string& host, std::uint16_t port)> look_up = LookUp;
};

// Makes outgoing TCP connections. Each dial resolves the name again on a separate thread, and then tries its addresses
// in turn (io/name_cache.h). A dead link is detected within five seconds, even on an idle connection.
class SocketDialer final : public Dialer {
 public:
  // `shared` outlives the dialer and its streams.
  SocketDialer(Sockets& shared, SocketSecurity security, DialerOptions options = {});
  // The results of pending name lookups are discarded.
  ~SocketDialer() override;
  SocketDialer(const SocketDialer&) = delete;
  SocketDialer& operator=(const SocketDialer&) = delete;

  [[nodiscard]] std::unique_ptr<Stream> Dial(const Endpoint& to) override;
  void Demote(const Endpoint& to, const std::string& address) override;
  void Confirm(const Endpoint& to, const std::string& address) override { names_->Confirm(to, address); }

 private:
  class Mailbox;
  void LookUpInBackground(const Endpoint& name, NameCache::Done done);
  void Connect(std::shared_ptr<Socket> socket, const std::string& host, Addresses addresses);

  Sockets& shared_;
  const SocketSecurity security_;
  const DialerOptions options_;
  const std::shared_ptr<NameCache> names_;  // shared, because connection attempts may outlive the dialer
  const std::shared_ptr<Mailbox> mailbox_;
};

}  // namespace metasrv::io
