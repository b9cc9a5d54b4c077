#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "io/posix/tls.h"
#include "server/config/tls_files.h"

namespace metasrv {

// The certificate files of a port, which may be replaced at any time: credentials of the last files that passed the
// checks of a start. After Start only a thread of its own reads the files, so a disk that hangs delays no caller.
class TlsWatch {
 public:
  enum class Side : unsigned char { kServer, kClient };
  using Credentials = std::shared_ptr<const io::TlsCredentials>;
  // What a start demands of the files. Errors: what is wrong with which.
  using Check = std::function<std::expected<void, std::string>()>;

  // `protocol`: what is spoken over TLS, as ALPN names it. Requires: the files were checked. Errors: they can not be
  // used after all.
  [[nodiscard]] static std::expected<std::unique_ptr<TlsWatch>, std::string> Start(const server::TlsFiles& files,
                                                                                   Side side,
                                                                                   const std::string& protocol,
                                                                                   Check check);
  ~TlsWatch();
  TlsWatch(const TlsWatch&) = delete;
  TlsWatch& operator=(const TlsWatch&) = delete;

  // For connections that begin now. Never waits. On the server side it returns null for up to 250 ms after the files
  // have changed, so that the next connection gets the new certificate. Thread-safe.
  [[nodiscard]] Credentials Now();
  // Why the present files have not been used for some seconds; none when they are. Thread-safe.
  [[nodiscard]] std::optional<std::string> problem();
  // Of the certificates in use. Thread-safe.
  [[nodiscard]] std::vector<server::access::CertificateExpiry> ends();

 private:
  struct Shared;
  explicit TlsWatch(std::shared_ptr<Shared> shared);

  const std::shared_ptr<Shared> shared_;  // with the thread, which a disk may keep for longer than this lives
};

}  // namespace metasrv
