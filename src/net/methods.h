#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::net {

class ServerCall;

// Marks a call with a small response that must not wait behind bulk data.
inline constexpr std::string_view kUrgentHeader = "x-databend-meta-urgent";

// The implementation of one gRPC method. Exactly one of `answer` and `open` is set.
struct Method {
  using CallRef = std::shared_ptr<ServerCall>;
  // Handles a request of one message, which is valid only during the call. Further messages are ignored.
  std::function<void(const CallRef& call, std::string_view request)> answer = {};
  // Begins a call with a stream of request messages, which go to the CallHandler that this function sets.
  std::function<void(const CallRef& call)> open = {};
  // True if `answer` may set a handler that sends its first message without waiting for an event. Until that message is
  // sent, the call counts against the connection's unread responses with the size of recent ones, which throttles the
  // next requests.
  bool streams_promptly = false;
  std::size_t message_bytes_max = SIZE_MAX;  // limits a request message, in addition to the port's limit
  bool may_be_urgent = false;                // the method honours kUrgentHeader
};

// The gRPC methods that a port serves, and the request headers that they need.
class Methods {
 public:
  // `path` has the form "/package.Service/Method".
  void Add(std::string path, Method method) { methods_.insert_or_assign(std::move(path), std::move(method)); }
  // Makes the request header `name` available in RequestHead. Other custom headers are dropped.
  void KeepHeader(std::string name) { headers_.push_back(std::move(name)); }

  // Returns the methods by path, so that a caller can wrap them.
  [[nodiscard]] auto& all() { return methods_; }
  // Returns null if there is no such method.
  [[nodiscard]] const Method* Find(std::string_view path) const {
    const auto found = methods_.find(path);
    return found == methods_.end() ? nullptr : &found->second;
  }
  // Returns the stored copy of `name` if it was passed to KeepHeader, and otherwise "".
  [[nodiscard]] std::string_view FindKeptHeader(std::string_view name) const {
    for (const std::string& kept : headers_) {
      if (kept == name) return kept;
    }
    return {};
  }

 private:
  std::map<std::string, Method, std::less<>> methods_;
  std::vector<std::string> headers_;
};

}  // namespace metasrv::net
