#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "io/connection_fault.h"

namespace metasrv::io {

// The contents of the PEM files of a TLS configuration.
struct TlsPems {
  std::string cert = {};  // this side's certificate, followed by its intermediate CAs
  std::string key = {};
  std::string ca = {};  // the CAs that must have issued the peer's certificate
  friend bool operator==(const TlsPems&, const TlsPems&) = default;
};

// A parsed TLS configuration (an SSL_CTX) from which new connections are created. Thread-safe and immutable.
class TlsCredentials {
 public:
  // Creates server credentials. If `ca` is set, clients must present a certificate. `protocol` is the ALPN name of the
  // application protocol, such as "h2". Errors: a description of the invalid PEM content.
  [[nodiscard]] static std::expected<std::shared_ptr<const TlsCredentials>, std::string> ForServer(
      const TlsPems& pems, const std::string& protocol);
  // Creates client credentials. The client presents `cert` if that is set.
  [[nodiscard]] static std::expected<std::shared_ptr<const TlsCredentials>, std::string> ForClient(
      const TlsPems& pems, const std::string& protocol);
  ~TlsCredentials();
  TlsCredentials(const TlsCredentials&) = delete;
  TlsCredentials& operator=(const TlsCredentials&) = delete;

 private:
  friend class TlsLayer;
  struct Impl;
  explicit TlsCredentials(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

struct TlsError {
  ConnectionFault fault = ConnectionFault::kTlsFailed;
  std::string text;
};

// The TLS state of one connection. It does no I/O: the caller passes in received bytes, and takes out bytes to send.
class TlsLayer {
 public:
  [[nodiscard]] static std::unique_ptr<TlsLayer> Accept(std::shared_ptr<const TlsCredentials> credentials);
  // `name` is the host name or IP address that the server's certificate must contain.
  [[nodiscard]] static std::unique_ptr<TlsLayer> Connect(std::shared_ptr<const TlsCredentials> credentials,
                                                         const std::string& name);
  ~TlsLayer();
  TlsLayer(const TlsLayer&) = delete;
  TlsLayer& operator=(const TlsLayer&) = delete;

  // Decrypts the received `bytes`, and appends the result to `plain`. Errors: the reason why the connection must be
  // closed.
  [[nodiscard]] std::expected<void, TlsError> Receive(std::string_view bytes, std::string& plain);
  // Encrypts `plain` for the next TakeOutput. Requires: ready().
  void Send(std::string_view plain);
  // Queues a close_notify alert.
  void End();
  // Moves the bytes to send to the end of `out`. There may be some during the handshake and after an error, too.
  void TakeOutput(std::string& out);
  // Returns whether the handshake has completed.
  [[nodiscard]] bool ready() const;
  // Returns whether a client's hello or certificate message is incomplete. OpenSSL has then allocated the message's
  // announced size, up to 170 KiB.
  [[nodiscard]] bool buffers_handshake() const;
  // Returns whether the peer has presented a trusted certificate that is valid for server use, as every node's is.
  [[nodiscard]] bool has_node_certificate() const;

 private:
  struct Impl;
  explicit TlsLayer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::io
