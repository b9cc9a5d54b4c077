#pragma once

#include <condition_variable>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "io/posix/tls.h"
#include "server/tls_files.h"

namespace metasrv {

// The certificate files of a port, which may be replaced at any time: credentials of the last files that passed the
// checks of a start.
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

  // For a connection that begins now: of the files as they are. Thread-safe.
  [[nodiscard]] Credentials Now();
  // Why the present files have not been used for some seconds; none when they are. Thread-safe.
  [[nodiscard]] std::optional<std::string> problem();

 private:
  TlsWatch(server::TlsFiles files, Side side, std::string protocol, Check check);
  [[nodiscard]] std::expected<Credentials, std::string> Make(const io::TlsPems& pems) const;
  // The system says that something has happened beside the files since it was asked last.
  [[nodiscard]] bool HasNews() const;
  // Once for each port: callers use the files of one.
  void WarnOfExpiry() const;
  // Looks now and then: not every file system tells what happens.
  void Run();
  // Uses the files as they are, if they pass the checks. Errors: why they do not. Requires: looking_.
  std::expected<void, std::string> Look();

  const server::TlsFiles files_;
  const Side side_;
  const std::string protocol_;
  const Check check_;
  const int news_;
  std::mutex looking_;
  io::TlsPems used_;  // under looking_
  std::mutex mutex_;
  Credentials credentials_;
  std::string problem_;  // empty: none
  bool stopping_ = false;
  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace metasrv
