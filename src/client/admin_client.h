#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "client/access.h"
#include "client/address.h"
#include "io/http/http_client.h"

namespace metasrv::client {

inline constexpr Duration kAdminAnswerTimeout = Duration::Seconds(std::int64_t{24} * 3600);

// Requests to the admin ports of nodes, with the login and TLS of the process. Thread-safe.
class AdminClient {
 public:
  // The body of a 2xx answer. An `address` that begins with "https://" gets TLS. With a CA, only an
  // address that begins with "http://" gets the password in plain text. The server may take any time to
  // answer. Errors: "status code: <code> <reason>, msg: <body>" (metactl.md §1.3), or why there is no answer.
  [[nodiscard]] std::expected<std::string, std::string> Get(const std::string& address, const std::string& path,
                                                            Duration connect_timeout = kConnectTimeout);
  // As Get, but an answer with any status is a result, and `answer_timeout` limits the whole exchange.
  [[nodiscard]] std::expected<io::HttpResponse, std::string> Fetch(const std::string& address, const std::string& path,
                                                                   Duration connect_timeout = kConnectTimeout,
                                                                   Duration answer_timeout = kAdminAnswerTimeout);
  // Fails the running requests and all later ones.
  void Cancel() { http_.Cancel(); }

 private:
  const Access access_ = Access::OfAdminPort();
  io::HttpClient http_;
};

// The error of Get for an answer that is not a success.
[[nodiscard]] std::string StatusText(const io::HttpResponse& response);

// The path of /v1/features/set, with its query.
[[nodiscard]] std::string SetFeaturePath(std::string_view feature, bool enable);

}  // namespace metasrv::client
