#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "client/access.h"
#include "client/address.h"
#include "io/real/http/http_client.h"

namespace metasrv::client {

// The default timeout for a response is one day, so in practice the server may take any time.
inline constexpr Duration kAdminAnswerTimeout = Duration::Seconds(std::int64_t{24} * 3600);

// The HTTP client with which the tools call the admin ports of nodes. It uses the token, the login and the TLS settings
// of the process. Thread-safe.
class AdminClient {
 public:
  // Sends a GET request and returns the body of a 2xx response. The server may take any time to respond. An `address`
  // that begins with "https://" uses TLS. If a CA is configured, the password is sent in plaintext only to an address
  // that begins with "http://".
  // Errors: "status code: <code> <reason>, msg: <body>" (metactl.md §1.3), or the reason why there is no response.
  [[nodiscard]] std::expected<std::string, std::string> Get(const std::string& address, const std::string& path,
                                                            Duration connect_timeout = kConnectTimeout);
  // Like Get, for the routes that upstream wants called by POST. A server that answers 405 is asked again by GET.
  [[nodiscard]] std::expected<std::string, std::string> Post(const std::string& address, const std::string& path);
  // Like Post, but returns a response of any status.
  [[nodiscard]] std::expected<io::HttpResponse, std::string> Submit(const std::string& address,
                                                                    const std::string& path);
  // Like Get, but returns a response of any status, and `answer_timeout` limits the whole exchange.
  [[nodiscard]] std::expected<io::HttpResponse, std::string> Fetch(const std::string& address, const std::string& path,
                                                                   Duration connect_timeout = kConnectTimeout,
                                                                   Duration answer_timeout = kAdminAnswerTimeout);
  // Fails the running requests and all later ones.
  void Cancel() { http_.Cancel(); }

 private:
  [[nodiscard]] std::expected<io::HttpResponse, std::string> Send(const char* method, const std::string& address,
                                                                  const std::string& path, Duration connect_timeout,
                                                                  Duration answer_timeout);

  const Access access_ = Access::OfAdminPort();
  io::HttpClient http_;
};

// Returns the error text that Get reports for a response whose status is not 2xx. For a refused token, or a missing
// one, it ends with upstream's hint.
[[nodiscard]] std::string StatusText(const io::HttpResponse& response);

// Returns the path and query of a /v1/features/set request.
[[nodiscard]] std::string SetFeaturePath(std::string_view feature, bool enable);

}  // namespace metasrv::client
