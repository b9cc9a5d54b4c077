#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http1_session.h"

namespace metasrv::net {

// Reads one HTTP/1.1 request with Boost.Beast's parser, and drops its body. A request with a chunked body is done after
// its head, and ends its connection.
class Http1Reader {
 public:
  static constexpr std::size_t kBodyBytesMax = std::size_t{1} << 20U;

  Http1Reader();
  ~Http1Reader();
  Http1Reader(const Http1Reader&) = delete;
  Http1Reader& operator=(const Http1Reader&) = delete;

  // Returns how many of `bytes` it has consumed; the others must come again. Requires: !is_done() and no refusal().
  [[nodiscard]] std::size_t Read(std::string_view bytes);

  [[nodiscard]] bool is_done() const;
  // The status for a request that is malformed or too large.
  [[nodiscard]] std::optional<int> refusal() const { return refusal_; }
  // About the memory that it holds.
  [[nodiscard]] std::size_t bytes() const;

  // Both require is_done().
  [[nodiscard]] bool keeps_alive() const;
  [[nodiscard]] HttpRequest TakeRequest();

 private:
  class Parser;

  [[nodiscard]] std::size_t ReadHead(std::string_view bytes);
  std::size_t Put(std::string_view bytes);

  const std::unique_ptr<Parser> parser_;
  std::string head_;  // until it is complete
  std::size_t head_bytes_ = 0;
  std::optional<int> refusal_;
};

// The reason phrase of a status.
[[nodiscard]] std::string ReasonOf(int status);

}  // namespace metasrv::net
