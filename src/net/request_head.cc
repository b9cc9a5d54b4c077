#include "net/request_head.h"

#include "common/refusals.h"
#include "net/text.h"

namespace metasrv::net {
namespace {

// Limits on all the kept headers of one request together.
constexpr std::size_t kHeaderBytesMax = std::size_t{64} << 10U;
constexpr std::size_t kHeaderCountMax = 1024;
// The longest part of a client's header value that an error quotes.
constexpr std::size_t kQuotedBytesMax = 200;

}  // namespace

void RequestHead::Add(std::string_view name, std::string_view value) {
  using std::string_view_literals::operator""sv;
  if (name == ":path"sv) {
    method_ = methods_.Find(value);
    if (method_ == nullptr) unknown_path_ = value.substr(0, kQuotedBytesMax);
  } else if (name == ":method"sv) {
    is_post_ = value == "POST"sv;
  } else if (name == "content-type"sv) {
    is_grpc_ = value.starts_with("application/grpc");
  } else if (name == "grpc-timeout"sv) {
    timeout_ = ParseTimeout(value);
  } else if (name == "grpc-encoding"sv) {
    if (value != "identity") encoding_ = value.substr(0, kQuotedBytesMax);
  } else if (name == "user-agent"sv) {
    is_from_tool_ = value.starts_with(kToolUserAgent);
  } else if (name == kUrgentHeader) {
    is_urgent_ = true;
  } else {
    Keep(methods_.FindKeptHeader(name), value);
  }
}

void RequestHead::Keep(std::string_view name, std::string_view value) {
  if (name.empty()) return;
  kept_bytes_ += value.size();
  ++kept_count_;
  if (kept_count_ > kHeaderCountMax || kept_bytes_ > kHeaderBytesMax) return;
  kept_.emplace_back(name, value);
  memory_ += sizeof(kept_.back()) + value.size();
}

void RequestHead::DropExcess() {
  if (excess_bytes() == 0) return;
  decltype(kept_)().swap(kept_);
  memory_ = 0;
}

const char* RequestHead::http_refusal() const {
  if (!is_post_) return "405";
  return is_grpc_ ? nullptr : "415";
}

std::optional<Status> RequestHead::Refusal() const {
  if (method_ == nullptr) return Status{Code::kUnimplemented, "the call is unknown here: " + unknown_path_};
  if (!encoding_.empty()) return Status{Code::kUnimplemented, "compression is not understood here: " + encoding_};
  if (kept_count_ > kHeaderCountMax) {
    return Status{Code::kResourceExhausted,
                  "the request has more than " + std::to_string(kHeaderCountMax) + " headers"};
  }
  if (kept_bytes_ <= kHeaderBytesMax) return std::nullopt;
  return Status{Code::kResourceExhausted,
                "the headers of the request have more than " + std::to_string(kHeaderBytesMax) + " bytes"};
}

std::optional<std::string_view> RequestHead::Find(std::string_view name) const {
  for (const auto& [kept, value] : kept_) {
    if (kept == name) return value;
  }
  return std::nullopt;
}

std::size_t RequestHead::Count(std::string_view name) const {
  std::size_t count = 0;
  for (const auto& [kept, value] : kept_) count += kept == name ? 1 : 0;
  return count;
}

}  // namespace metasrv::net
