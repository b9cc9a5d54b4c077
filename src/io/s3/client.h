#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <mutex>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/http/http_client.h"
#include "io/s3/credentials.h"
#include "io/s3/location.h"
#include "io/s3/signature.h"

namespace metasrv::io::s3 {

struct Timeouts {
  std::chrono::milliseconds connect{5'000};
  std::chrono::milliseconds stall{10'000};
  std::chrono::milliseconds request{60'000};
  std::chrono::milliseconds backoff{200};  // the longest wait before the first retry; it doubles
};

// What a successful answer looks like. Anything else is an error, even with the status 200.
enum class Expect : std::uint8_t { kNothing, kETag, kObject, kDocument };

struct Request {
  const char* action = "";  // S3's name of the operation
  const char* method = "";
  std::string key;  // with the prefix; empty for the bucket
  Query query;
  Headers headers;
  std::string_view body;
  Expect expect = Expect::kNothing;
  std::string_view root;         // of kDocument
  std::size_t object_bytes = 0;  // of kObject: at most so many
  bool retries_timeout = false;  // once: for a request whose failure wastes much work
  int timeout_factor = 1;
};

struct Failure {
  Error error;
  long status = 0;   // 0: no answer
  std::string code;  // S3's, such as NoSuchKey
};
using Answer = std::expected<HttpResponse, Failure>;

// Sends the requests for one bucket: signs and retries them, and learns the bucket's region and the server's clock.
// A failure that may pass has the code EAGAIN. Thread-safe.
class Client {
 public:
  // Without `retries` the caller handles failures that may pass. Requires: `location` comes from WithDefaults.
  Client(FileSystem& files, Location location, const Environment& environment, const Timeouts& timeouts, bool retries);

  [[nodiscard]] Answer Send(const Request& request);
  void Cancel() { http_.Cancel(); }

  // An error that names the request.
  [[nodiscard]] std::unexpected<Error> ErrorOf(const Request& request, const std::string& cause) const;
  [[nodiscard]] const std::string& prefix() const { return location_.prefix; }

 private:
  [[nodiscard]] std::expected<HttpResponse, HttpFailure> SendOnce(const Request& request, const std::string& region,
                                                                  std::int64_t unix_seconds);
  // Whether a refusal has shown that the request had the wrong region or time.
  [[nodiscard]] bool Learn(const HttpResponse& refusal, const std::string& region, std::int64_t unix_seconds);
  [[nodiscard]] Failure FailureOf(const Request& request, const HttpResponse& response) const;
  [[nodiscard]] std::string CaFile() const;
  [[nodiscard]] std::string Region() const;

  FileSystem& files_;
  const Location location_;
  const Timeouts timeouts_;
  const bool retries_;
  const CredentialSource credentials_;
  HttpClient http_;
  std::atomic<std::int64_t> clock_offset_seconds_ = 0;
  mutable std::mutex mutex_;
  std::string region_;
};

// Not reproducible: for jitter, and for names that no other process has.
[[nodiscard]] std::uint64_t RandomNumber();

}  // namespace metasrv::io::s3
