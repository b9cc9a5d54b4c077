#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "io/real/posix/tls.h"

namespace metasrv::io {

// The TLS settings of a listener or a dialer.
struct SocketSecurity {
  using Credentials = std::shared_ptr<const TlsCredentials>;
  // Supplies the credentials for new connections; an empty function means plaintext. For a listener the function may
  // return null while it reloads certificates, and the listener then retries shortly.
  std::function<Credentials()> credentials = {};
  bool plain_text_too = false;   // a listener accepts both plaintext and TLS
  std::string server_name = {};  // the name expected in the server's certificate; empty: the dialled host
};

// Sits between a Socket and its handler. It encrypts and decrypts on a TLS connection, and passes bytes through on a
// plaintext one.
class OptionalTls {
 public:
  // For an incoming connection. Null `credentials` mean plaintext. If both modes are allowed, the first received byte
  // selects the mode.
  OptionalTls(SocketSecurity::Credentials credentials, bool plain_text_too);
  // For an outgoing connection to `host`.
  OptionalTls(const SocketSecurity& security, const std::string& host);

  // Returns the plaintext of the received `bytes`: a view of the buffer `plain` with TLS, and `bytes` itself without.
  // Errors: the reason why the connection must be closed.
  [[nodiscard]] std::expected<std::string_view, TlsError> Receive(std::string_view bytes, std::string& plain);
  // Appends `plain` to `out`, encrypted if the connection uses TLS. Requires: ready().
  void Send(std::string_view plain, std::string& out);
  // Appends pending TLS protocol messages, such as handshake records and alerts, to `out`.
  void TakeOutput(std::string& out);
  // Queues a close_notify alert if the connection uses TLS.
  void End();
  // Returns whether TakeOutput has ever produced bytes.
  [[nodiscard]] bool has_sent_handshake() const { return has_sent_handshake_; }

  // Returns whether application data can be sent: the mode is known, and any handshake has completed.
  [[nodiscard]] bool ready() const { return !is_undecided_ && (tls_ == nullptr || tls_->ready()); }
  [[nodiscard]] bool is_plain() const { return !is_undecided_ && tls_ == nullptr; }
  [[nodiscard]] bool buffers_handshake() const { return tls_ != nullptr && tls_->buffers_handshake(); }
  [[nodiscard]] bool has_node_certificate() const { return tls_ != nullptr && tls_->has_node_certificate(); }

 private:
  SocketSecurity::Credentials credentials_;
  bool is_undecided_ = false;  // both modes are allowed, and no byte has arrived yet
  bool has_sent_handshake_ = false;
  std::unique_ptr<TlsLayer> tls_;
};

}  // namespace metasrv::io
