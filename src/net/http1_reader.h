#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http1_session.h"

namespace metasrv::net {

// Reads one HTTP/1.1 request with Boost.Beast's parser, and discards its body. A request with a chunked body counts as
// complete after its headers, and ends its connection.
class Http1Reader {
 public:
  static constexpr std::size_t kBodyBytesMax = std::size_t{1} << 20U;

  Http1Reader();
  ~Http1Reader();
  Http1Reader(const Http1Reader&) = delete;
  Http1Reader& operator=(const Http1Reader&) = delete;

  // Returns how many of `bytes` were consumed; the caller must pass the rest again. Requires: !is_done() and no
  // refusal().
  [[nodiscard]] std::size_t Read(std::string_view bytes);

  [[nodiscard]] bool is_done() const;
  // Returns the HTTP status with which to reject the request, if it is malformed or too large.
  [[nodiscard]] std::optional<int> refusal() const { return refusal_; }
  // Returns roughly how much memory the reader holds.
  [[nodiscard]] std::size_t bytes() const;

  // Both functions require is_done().
  [[nodiscard]] bool keeps_alive() const;
  [[nodiscard]] HttpRequest TakeRequest();

 private:
  class Parser;

  [[nodiscard]] std::size_t ReadHead(std::string_view bytes);
  // Feeds `bytes` to the parser, and returns how many it has consumed.
  std::size_t Put(std::string_view bytes);

  const std::unique_ptr<Parser> parser_;
  std::string head_;  // the request line and headers, buffered until they are complete
  std::size_t head_bytes_ = 0;
  std::optional<int> refusal_;
};

// Returns the reason phrase of an HTTP status, such as "Not Found".
[[nodiscard]] std::string ReasonOf(int status);

}  // namespace metasrv::net
