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

// What a method does; one of the two is set.
struct Method {
  using CallRef = std::shared_ptr<ServerCall>;
  // Answers a request of one message, which is valid during the call. Further ones are ignored.
  std::function<void(const CallRef& call, std::string_view request)> answer = {};
  // Begins a call with any number of messages, for the handler that it sets.
  std::function<void(const CallRef& call)> open = {};
  // `answer` may set a handler that sends its first message without waiting for an event. Until then the call counts
  // against the connection's unread answers with the size of recent ones, which throttles the next requests.
  bool streams_promptly = false;
  std::size_t message_bytes_max = SIZE_MAX;  // of a request, besides the limit of the port
};

// The methods that a port serves, and the headers that they want to see.
class Methods {
 public:
  // `path`: "/package.Service/Method".
  void Add(std::string path, Method method) { methods_.insert_or_assign(std::move(path), std::move(method)); }
  void KeepHeader(std::string name) { headers_.push_back(std::move(name)); }

  // By path, for wrapping them.
  [[nodiscard]] auto& all() { return methods_; }
  // Null: there is no such method.
  [[nodiscard]] const Method* Find(std::string_view path) const {
    const auto found = methods_.find(path);
    return found == methods_.end() ? nullptr : &found->second;
  }
  // The name as it was given to KeepHeader; empty when nobody wants the header.
  [[nodiscard]] std::string_view Kept(std::string_view name) const {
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
