#include "net/http1_reader.h"

#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <utility>

#include "net/text.h"

namespace metasrv::net {
namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;
using Text = boost::beast::string_view;

constexpr std::size_t kHeadBytesMax = std::size_t{80} << 10U;
constexpr std::size_t kTargetBytesMax = std::size_t{16} << 10U;
constexpr std::size_t kFieldsMax = 200;

// Percent-decodes part of a query, in which '+' stands for a space.
std::string DecodeForm(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return DecodePercent(spaced);
}

void ParseQuery(std::string_view text, HttpRequest& request) {
  while (!text.empty() && request.query.size() <= kFieldsMax) {
    const std::string_view pair = text.substr(0, text.find('&'));
    text.remove_prefix(std::min(pair.size() + 1, text.size()));
    const std::size_t equals = std::min(pair.find('='), pair.size());
    if (pair.empty()) continue;
    const std::string_view value = equals < pair.size() ? pair.substr(equals + 1) : std::string_view();
    request.query.emplace(DecodeForm(pair.substr(0, equals)), DecodeForm(value));
  }
}

// Parses the request target into path and query. Also accepts the absolute form, which proxies send.
bool ParseTarget(std::string_view target, HttpRequest& request) {
  if (target.size() > kTargetBytesMax) return false;
  target = target.substr(0, target.find('#'));
  if (!target.starts_with('/') && target != "*") {
    const std::size_t scheme_end = target.find("://");
    if (scheme_end == std::string_view::npos) return false;
    target.remove_prefix(std::min(target.find_first_of("/?", scheme_end + 3), target.size()));
  }
  const std::size_t mark = target.find('?');
  request.path = DecodePercent(target.substr(0, mark));
  if (mark != std::string_view::npos) ParseQuery(target.substr(mark + 1), request);
  return request.query.size() <= kFieldsMax;
}

}  // namespace

class Http1Reader::Parser final : public http::basic_parser</*isRequest=*/true> {
 public:
  Parser() {
    header_limit(2 * kHeadBytesMax);
    body_limit(kBodyBytesMax);
  }

  [[nodiscard]] HttpRequest TakeRequest() { return std::move(request_); }

 private:
  void on_request_impl(http::verb /*verb*/, Text method, Text target, int /*version*/, error_code& error) override {
    request_.method.assign(method.data(), method.size());
    if (!ParseTarget({target.data(), target.size()}, request_)) error = http::error::bad_target;
  }
  void on_field_impl(http::field /*field*/, Text name, Text value, error_code& error) override {
    std::string lower(name.data(), name.size());
    std::ranges::transform(lower, lower.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; });
    request_.headers.try_emplace(std::move(lower), value.data(), value.size());
    if (request_.headers.size() > kFieldsMax) error = http::error::header_limit;
  }
  std::size_t on_body_impl(Text body, error_code& /*error*/) override { return body.size(); }
  std::size_t on_chunk_body_impl(std::uint64_t /*left*/, Text body, error_code& /*error*/) override {
    return body.size();
  }
  void on_response_impl(int /*status*/, Text /*reason*/, int /*version*/, error_code& /*error*/) override {}
  void on_header_impl(error_code& /*error*/) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/, error_code& /*error*/) override {}
  void on_chunk_header_impl(std::uint64_t /*size*/, Text /*extensions*/, error_code& /*error*/) override {}
  void on_finish_impl(error_code& /*error*/) override {}

  HttpRequest request_;
};

Http1Reader::Http1Reader() : parser_(std::make_unique<Parser>()) {}
Http1Reader::~Http1Reader() = default;

std::size_t Http1Reader::Read(std::string_view bytes) {
  const std::size_t taken = parser_->is_header_done() ? 0 : ReadHead(bytes);
  const bool has_body = !refusal_ && parser_->is_header_done() && !is_done() && taken < bytes.size();
  return has_body ? taken + Put(bytes.substr(taken)) : taken;
}

// Beast requires CRLF, so a bare LF is converted. Health probes written in a shell often send one, and RFC 9112 lets a
// server accept it.
std::size_t Http1Reader::ReadHead(std::string_view bytes) {
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const char byte = bytes[at];
    if (head_.empty() && (byte == '\r' || byte == '\n')) continue;
    // A bad first byte is rejected at once, because a client that speaks TLS would wait for a response.
    const bool is_bad_first_byte = head_.empty() && (byte < 'A' || byte > 'Z');
    if (!is_bad_first_byte) ++head_bytes_;
    if (is_bad_first_byte || head_bytes_ > kHeadBytesMax) {
      refusal_ = 400;
      return at;
    }
    if (byte == '\n' && !head_.ends_with('\r')) head_ += '\r';
    head_ += byte;
    if (!head_.ends_with("\r\n\r\n")) continue;
    Put(std::exchange(head_, {}));
    if (!refusal_ && !parser_->is_header_done()) refusal_ = 400;
    return at + 1;
  }
  return bytes.size();
}

std::size_t Http1Reader::Put(std::string_view bytes) {
  error_code error;
  const std::size_t taken = parser_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  if (error && error != http::error::need_more) refusal_ = error == http::error::body_limit ? 413 : 400;
  return taken;
}

// A chunked body is never passed to Beast, because in Boost 1.74 a malformed last chunk fails an assertion.
bool Http1Reader::is_done() const {
  return !refusal_ && (parser_->is_done() || (parser_->is_header_done() && parser_->chunked()));
}

std::size_t Http1Reader::bytes() const { return head_bytes_; }
bool Http1Reader::keeps_alive() const { return parser_->keep_alive() && !parser_->upgrade() && !parser_->chunked(); }
HttpRequest Http1Reader::TakeRequest() { return parser_->TakeRequest(); }

std::string ReasonOf(int status) {
  const Text reason = http::obsolete_reason(http::int_to_status(static_cast<unsigned>(status)));
  return {reason.data(), reason.size()};
}

}  // namespace metasrv::net
