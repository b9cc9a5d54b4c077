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
#include "io/retrier.h"
#include "io/s3/credentials/chain.h"
#include "io/s3/location.h"
#include "io/s3/signature.h"

namespace metasrv::io::s3 {

// Each timeout doubles all three, up to 16 times, until none has occurred for ten minutes.
struct Timeouts {
  std::chrono::milliseconds connect{12'000};  // a resolver waits 5 s for each name server that is down
  std::chrono::milliseconds stall{15'000};
  std::chrono::milliseconds request{60'000};
  int pause_percent = 100;  // of the pauses between retries; tests shorten them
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
  int timeout_factor = 1;
};

struct Failure {
  Error error;
  long status = 0;     // 0: no answer
  std::string code{};  // S3's, such as NoSuchKey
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
  // What a request that creates an object must carry.
  [[nodiscard]] Headers EncryptionHeaders() const;
  [[nodiscard]] const std::string& prefix() const { return location_.prefix; }

 private:
  [[nodiscard]] Answer Attempt(const Request& request);
  [[nodiscard]] std::expected<HttpResponse, HttpFailure> SendOnce(const Request& request, const Credentials& keys,
                                                                  const std::string& region, std::int64_t unix_seconds);
  // Whether a refusal has shown that the request had the wrong region or time.
  [[nodiscard]] bool Learn(const HttpResponse& refusal, const std::string& region, std::int64_t unix_seconds);
  [[nodiscard]] Failure FailureOf(const Request& request, const HttpResponse& response, const std::string& source);
  [[nodiscard]] Failure FailureOf(const Request& request, const HttpFailure& failure);
  [[nodiscard]] int TimeoutGrowth() const;
  [[nodiscard]] std::string Region() const;

  FileSystem& files_;
  const Location location_;
  const Timeouts timeouts_;
  const bool retries_;
  HttpClient http_;
  CredentialChain credentials_;
  Retrier retrier_;
  std::atomic<std::int64_t> clock_offset_seconds_ = 0;
  mutable std::mutex mutex_;
  std::string region_;
  int timeout_growth_ = 1;
  Instant timed_out_at_;
};

// Not reproducible: for jitter, and for names that no other process has.
[[nodiscard]] std::uint64_t RandomNumber();

}  // namespace metasrv::io::s3
