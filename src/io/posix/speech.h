#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "io/posix/tls.h"

namespace metasrv::io {

// How the two sides of a connection are told apart and hidden from others.
struct SocketSecurity {
  using Credentials = std::shared_ptr<const TlsCredentials>;
  // Asked before new connections; none: plain text. For a listener it may return null while it reloads certificates,
  // and the listener asks again shortly.
  std::function<Credentials()> credentials = {};
  bool plain_text_too = false;   // who connects may speak either
  std::string server_name = {};  // expected when dialling; empty: the host that was dialled
};

// What one connection speaks, plain text or TLS, between its socket and its user.
class Speech {
 public:
  // For a connection that came in. Null `credentials`: plain text. The first byte tells when both are allowed.
  Speech(SocketSecurity::Credentials credentials, bool plain_text_too);
  // For one that was dialled, to `host`.
  Speech(const SocketSecurity& security, const std::string& host);

  // What `bytes` from the socket mean; kept in `plain` unless they are plain text themselves. Errors: why the
  // connection must end.
  [[nodiscard]] std::expected<std::string_view, std::string> Receive(std::string_view bytes, std::string& plain);
  // Appends to `out` what to write for `plain`. Requires: ready().
  void Send(std::string_view plain, std::string& out);
  // Appends what TLS has to say for itself.
  void TakeOutput(std::string& out);
  // Nothing follows.
  void End();
  // TLS has said something already.
  [[nodiscard]] bool has_spoken() const { return has_spoken_; }

  // The user may speak.
  [[nodiscard]] bool ready() const { return !is_undecided_ && (tls_ == nullptr || tls_->ready()); }
  [[nodiscard]] bool is_plain() const { return !is_undecided_ && tls_ == nullptr; }
  [[nodiscard]] bool buffers_handshake() const { return tls_ != nullptr && tls_->buffers_handshake(); }
  [[nodiscard]] bool has_node_certificate() const { return tls_ != nullptr && tls_->has_node_certificate(); }

 private:
  SocketSecurity::Credentials credentials_;
  bool is_undecided_ = false;
  bool has_spoken_ = false;
  std::unique_ptr<TlsLayer> tls_;
};

}  // namespace metasrv::io
