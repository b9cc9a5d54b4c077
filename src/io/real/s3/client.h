#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "io/error.h"
#include "io/mutex.h"
#include "io/real/http/http_client.h"
#include "io/real/s3/credentials/chain.h"
#include "io/real/s3/location.h"
#include "io/real/s3/signature.h"
#include "io/retrier.h"

namespace metasrv::io::s3 {

// Each timeout that occurs doubles all three limits, up to a factor of 16. They are reset after ten minutes without a
// timeout.
struct Timeouts {
  std::chrono::milliseconds connect{12'000};  // a resolver waits 5 s for each name server that is down
  std::chrono::milliseconds stall{15'000};
  std::chrono::milliseconds request{60'000};
  int pause_percent = 100;  // scales the backoff between retries; tests shorten it
};

// What a successful response must contain. Any other response is an error, even with the status 200.
enum class ExpectedResponse : std::uint8_t { kNothing, kETag, kObject, kDocument };

struct Request {
  const char* action = "";  // S3's name of the operation
  const char* method = "";
  std::string key;  // the object key, including the prefix; empty for a request to the bucket itself
  Query query;
  Headers headers;
  std::string_view body;
  ExpectedResponse expect = ExpectedResponse::kNothing;
  std::string_view root;         // for kDocument: the name of the root element
  std::size_t object_bytes = 0;  // for kObject: the maximum size of the body
  int timeout_factor = 1;        // lengthens the stall and request timeouts of a slow operation
};

struct Failure {
  Error error;
  long status = 0;     // the HTTP status; 0 if there was no response
  std::string code{};  // S3's error code, such as NoSuchKey
};
using Answer = std::expected<HttpResponse, Failure>;

// Sends the requests for one bucket: signs and retries them, and learns the bucket's region and the server's clock.
// A transient failure has the code EAGAIN. Thread-safe.
class Client {
 public:
  // If `retries` is false, the caller must handle transient failures. Requires: `location` comes from WithDefaults.
  Client(FileSystem& files, Location location, const Environment& environment, const Timeouts& timeouts, bool retries);

  [[nodiscard]] Answer Send(const Request& request);
  void Cancel() { http_.Cancel(); }

  // Returns an error that names `request` and `cause`.
  [[nodiscard]] std::unexpected<Error> ErrorOf(const Request& request, const std::string& cause) const;
  // Returns the server-side encryption headers that a request must carry to create an object.
  [[nodiscard]] Headers EncryptionHeaders() const;
  [[nodiscard]] const std::string& prefix() const { return location_.prefix; }

 private:
  [[nodiscard]] Answer Attempt(const Request& request);
  [[nodiscard]] std::expected<HttpResponse, HttpFailure> SendOnce(const Request& request, const Credentials& keys,
                                                                  const std::string& region, std::int64_t unix_seconds);
  // If `refusal` shows that the request had the wrong region or time, adopts the server's and returns true.
  [[nodiscard]] bool CorrectRegionOrClock(const HttpResponse& refusal, const std::string& region,
                                          std::int64_t unix_seconds);
  [[nodiscard]] Failure FailureOf(const Request& request, const HttpResponse& response, const std::string& source);
  [[nodiscard]] Failure FailureOf(const Request& request, const HttpFailure& failure);
  [[nodiscard]] int TimeoutMultiplier() const;
  [[nodiscard]] std::string Region() const;

  FileSystem& files_;
  const Location location_;
  const Timeouts timeouts_;
  const bool retries_;
  HttpClient http_;
  CredentialChain credentials_;
  Retrier retrier_;
  std::atomic<std::int64_t> clock_offset_seconds_ = 0;  // the server's clock minus the local clock
  mutable Mutex mutex_;
  std::string region_ ABSL_GUARDED_BY(mutex_);
  int timeout_multiplier_ ABSL_GUARDED_BY(mutex_) = 1;
  Instant timed_out_at_ ABSL_GUARDED_BY(mutex_);
};

// Not reproducible: for jitter, and for names that no other process has.
[[nodiscard]] std::uint64_t RandomNumber();

}  // namespace metasrv::io::s3
