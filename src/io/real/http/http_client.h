#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct ssl_ctx_st;

#include "io/mutex.h"

namespace metasrv::io {

using Headers = std::map<std::string, std::string>;  // names in lower case

struct HttpRequest {
  std::string method;
  std::string url;
  Headers headers;
  std::string_view body;
  std::string ca_file;  // trusted CA certificates; empty for libcurl's default
  // If set, configures the TLS context and replaces libcurl's verification of the server. Returning false fails the
  // request.
  std::function<bool(ssl_ctx_st*)> configure_tls;
  bool bypasses_proxy = false;       // ignores any proxy in the environment, and uses a connection of its own
  std::size_t answer_bytes_max = 0;  // a longer response body fails the request
  std::chrono::milliseconds connect_timeout{};
  std::chrono::milliseconds stall_timeout{};  // the longest time without a byte in either direction
  std::chrono::milliseconds timeout{};        // for the whole exchange; grows by a second for every 32 KiB transferred
};

struct HttpResponse {
  long status = 0;
  std::string reason;  // the reason phrase of the status line
  Headers headers;
  std::string body;

  // Returns the value of the header `name`, or "" if it is absent.
  [[nodiscard]] std::string Header(const std::string& name) const;
};

struct HttpFailure {
  enum class Kind : std::uint8_t {
    kConnect,
    kConnectTimeout,
    kTlsHandshake,
    kUntrusted,  // the server's certificate could not be verified
    kTransfer,
    kTimeout,
    kPermanent
  };
  Kind kind{};
  std::string cause;

  [[nodiscard]] bool is_retryable() const { return kind != Kind::kUntrusted && kind != Kind::kPermanent; }
};

// A blocking client for HTTP/1.1 and TLS, on libcurl. Keeps connections open between requests, and follows no redirect.
// Thread-safe.
class HttpClient {
 public:
  HttpClient();
  ~HttpClient();

  [[nodiscard]] std::expected<HttpResponse, HttpFailure> Send(const HttpRequest& request);
  // Sleeps for `span`, or until Cancel is called.
  void Pause(std::chrono::milliseconds span) const;
  void Cancel() { is_cancelled_ = true; }
  [[nodiscard]] bool is_cancelled() const { return is_cancelled_; }

 private:
  class Session;

  std::atomic<bool> is_cancelled_ = false;
  Mutex mutex_;
  std::vector<std::unique_ptr<Session>> idle_ ABSL_GUARDED_BY(mutex_);  // at most one for each calling thread
};

// Converts a Date header to seconds since 1970. The result is negative if `text` is not a date.
[[nodiscard]] std::int64_t ParseHttpDate(const std::string& text);

}  // namespace metasrv::io
