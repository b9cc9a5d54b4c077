#pragma once

#include <expected>
#include <memory>
#include <string>
#include <string_view>

namespace metasrv::io {

// The texts of PEM files.
struct TlsPems {
  std::string cert = {};  // the certificate, then what leads from it to the authority
  std::string key = {};
  std::string ca = {};  // authorities that the other side's certificate must come from
  friend bool operator==(const TlsPems&, const TlsPems&) = default;
};

// What connections need that begin now. Thread-safe and immutable.
class TlsCredentials {
 public:
  // For those who are called. With `ca`, who connects must show a certificate. `protocol`: of the ports above, as ALPN
  // names it ("h2"). Errors: what is wrong with the texts.
  [[nodiscard]] static std::expected<std::shared_ptr<const TlsCredentials>, std::string> ForServer(
      const TlsPems& pems, const std::string& protocol);
  // For those who call. `cert` and `key` are shown when there are any.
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

// TLS of one connection, between its socket and its user: bytes in, bytes out.
class TlsLayer {
 public:
  [[nodiscard]] static std::unique_ptr<TlsLayer> Accept(std::shared_ptr<const TlsCredentials> credentials);
  // `name` is expected in the certificate of the other side: a host name or an IP address.
  [[nodiscard]] static std::unique_ptr<TlsLayer> Connect(std::shared_ptr<const TlsCredentials> credentials,
                                                         const std::string& name);
  ~TlsLayer();
  TlsLayer(const TlsLayer&) = delete;
  TlsLayer& operator=(const TlsLayer&) = delete;

  // Takes in what came over the socket, and appends what it means to `plain`. Errors: why the connection must end.
  [[nodiscard]] std::expected<void, std::string> Receive(std::string_view bytes, std::string& plain);
  // Encrypts what is to be sent. Requires: ready().
  void Send(std::string_view plain);
  // Says that nothing follows.
  void End();
  // Appends what is to be written to the socket to `out`; also before the handshake is done, and after errors.
  void TakeOutput(std::string& out);
  // The handshake is done.
  [[nodiscard]] bool ready() const;
  // A client's hello or certificate is incomplete. OpenSSL has allocated its announced size, up to 170 KiB.
  [[nodiscard]] bool buffers_handshake() const;
  // As in Stream.
  [[nodiscard]] bool has_node_certificate() const;

 private:
  struct Impl;
  explicit TlsLayer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace metasrv::io
