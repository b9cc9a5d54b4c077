#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "config/tls_files.h"
#include "io/real/daemon/file_watch.h"
#include "io/real/posix/tls.h"

namespace metasrv {

// Watches the certificate files of one listener or dialer, which may be replaced at any time. It provides the
// credentials from the latest files that have passed the checks of a start, and can serve the callers of the files
// before.
class TlsWatch {
 public:
  enum class Side : unsigned char { kServer, kClient };
  using Credentials = std::shared_ptr<const io::TlsCredentials>;
  // Validates the files as at startup. Errors: which file is unusable, and why.
  using Check = std::function<std::expected<void, std::string>()>;

  // Loads the files and starts the thread. `protocol` is the ALPN name of the application protocol, and `hosts` are
  // those of server::CheckReplacement.
  // Requires: the files have passed `check`. Errors: the files cannot be read or used nevertheless.
  [[nodiscard]] static std::expected<std::unique_ptr<TlsWatch>, std::string> Start(const config::TlsFiles& files,
                                                                                   Side side,
                                                                                   const std::string& protocol,
                                                                                   std::vector<std::string> hosts,
                                                                                   Check check);

  // Returns the credentials for a new connection, without blocking. On the server side, it returns null for up to 250
  // ms after the files have changed, so that the next connection waits for the new certificate. Thread-safe.
  [[nodiscard]] Credentials CurrentCredentials();
  // Returns why the files on disk have been unusable for some seconds, or nullopt if they are in use. Thread-safe.
  [[nodiscard]] std::optional<std::string> problem() { return files_.problem(); }
  // Returns the expiry times of the certificates in use. Thread-safe.
  [[nodiscard]] std::vector<server::access::CertificateExpiry> expiries();

 private:
  struct Shared;
  explicit TlsWatch(std::shared_ptr<Shared> shared);

  // The reload thread shares this state, because a hanging disk may keep that thread alive after this object is gone.
  const std::shared_ptr<Shared> shared_;
  io::FileWatch files_;
};

}  // namespace metasrv
