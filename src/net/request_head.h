#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/time.h"
#include "net/methods.h"
#include "net/status.h"

namespace metasrv::net {

// Collects the headers of one gRPC request, and decides which method is called and whether the request can be served.
class RequestHead {
 public:
  // `methods` must outlive this.
  explicit RequestHead(const Methods& methods) : methods_(methods) {}

  void Add(std::string_view name, std::string_view value);

  // Returns the HTTP status with which to reject a request that is not gRPC, or null for a gRPC request.
  [[nodiscard]] const char* http_refusal() const;
  // Returns the status with which to reject a gRPC request, or nullopt if it can be served. Requires: there is no
  // http_refusal().
  [[nodiscard]] std::optional<Status> Refusal() const;
  [[nodiscard]] bool is_compressed() const { return !encoding_.empty(); }
  [[nodiscard]] bool is_from_tool() const { return is_from_tool_; }
  // Returns whether the call need not wait until its client has read earlier responses (Method::may_be_urgent).
  [[nodiscard]] bool is_urgent() const { return is_urgent_ && method_ != nullptr && method_->may_be_urgent; }
  // Returns null if the path names no known method.
  [[nodiscard]] const Method* method() const { return method_; }
  [[nodiscard]] const std::optional<Duration>& timeout() const { return timeout_; }

  // Returns the first value of a header that was passed to Methods::KeepHeader, not decoded. One value of a binary
  // header may hold several.
  [[nodiscard]] std::optional<std::string_view> Find(std::string_view name) const;
  [[nodiscard]] std::size_t Count(std::string_view name) const;

  // Returns the memory of the kept headers if they are unusually large, and otherwise 0. Ordinary headers are part of a
  // call's fixed cost.
  [[nodiscard]] std::size_t excess_bytes() const { return memory_ > kUsualBytes ? memory_ : 0; }
  // Forgets the kept headers if they are unusually large.
  void DropExcess();

 private:
  static constexpr std::size_t kUsualBytes = 512;

  void Keep(std::string_view name, std::string_view value);

  const Methods& methods_;
  const Method* method_ = nullptr;
  std::string unknown_path_;
  std::string encoding_;  // the value of grpc-encoding; empty if the request is not compressed
  std::optional<Duration> timeout_;
  std::vector<std::pair<std::string_view, std::string>> kept_;
  std::size_t kept_bytes_ = 0;  // the total size of the values, including those dropped over the limit
  std::size_t kept_count_ = 0;
  std::size_t memory_ = 0;
  bool is_post_ = false;
  bool is_grpc_ = false;
  bool is_from_tool_ = false;
  bool is_urgent_ = false;
};

}  // namespace metasrv::net
