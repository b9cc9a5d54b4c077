#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

struct ssl_ctx_st;

namespace metasrv::io {

using Headers = std::map<std::string, std::string>;  // names in lower case

struct HttpRequest {
  std::string method;
  std::string url;
  Headers headers;
  std::string_view body;
  std::string ca_file;  // empty: libcurl's default
  // Optional; replaces libcurl's verification of the server. False fails the request.
  std::function<bool(ssl_ctx_st*)> configure_tls;
  bool is_direct = false;  // on a connection of its own, whatever proxy the environment names
  std::size_t answer_bytes_max = 0;
  std::chrono::milliseconds connect_timeout{};
  std::chrono::milliseconds stall_timeout{};  // without a byte in either direction
  std::chrono::milliseconds timeout{};        // of the whole exchange, plus a second for every 32 KiB that it has moved
};

struct HttpResponse {
  long status = 0;
  std::string reason;  // of the status line
  Headers headers;
  std::string body;

  // Empty if it is absent.
  [[nodiscard]] std::string Header(const std::string& name) const;
};

struct HttpFailure {
  enum class Kind : std::uint8_t {
    kConnect,
    kConnectTimeout,
    kTlsHandshake,
    kUntrusted,
    kTransfer,
    kTimeout,
    kPermanent
  };
  Kind kind{};
  std::string cause;

  [[nodiscard]] bool may_pass() const { return kind != Kind::kUntrusted && kind != Kind::kPermanent; }
};

// HTTP/1.1 and TLS through libcurl. Keeps connections open between requests, and follows no redirect. Thread-safe.
class HttpClient {
 public:
  HttpClient();
  ~HttpClient();

  [[nodiscard]] std::expected<HttpResponse, HttpFailure> Send(const HttpRequest& request);
  // Returns early after Cancel.
  void Pause(std::chrono::milliseconds span) const;
  void Cancel() { is_cancelled_ = true; }
  [[nodiscard]] bool is_cancelled() const { return is_cancelled_; }

 private:
  class Session;

  std::atomic<bool> is_cancelled_ = false;
  std::mutex mutex_;
  std::vector<std::unique_ptr<Session>> idle_;  // at most one for each calling thread
};

// Seconds since 1970 of a Date header; negative if it is none.
[[nodiscard]] std::int64_t ParseHttpDate(const std::string& text);

}  // namespace metasrv::io
