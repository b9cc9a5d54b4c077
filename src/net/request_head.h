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

// The headers of one gRPC request, field by field: what is asked for, and whether it can be served.
class RequestHead {
 public:
  // `methods` outlive this.
  explicit RequestHead(const Methods& methods) : methods_(methods) {}

  void Add(std::string_view name, std::string_view value);

  // Set: this is no gRPC, and HTTP has a status for that.
  [[nodiscard]] const char* http_refusal() const;
  // Why a gRPC request can not be served. Requires: there is no http_refusal().
  [[nodiscard]] std::optional<Status> Refusal() const;
  [[nodiscard]] bool is_compressed() const { return !encoding_.empty(); }
  // Null: it is unknown.
  [[nodiscard]] const Method* method() const { return method_; }
  [[nodiscard]] const std::optional<Duration>& timeout() const { return timeout_; }

  // The first value of a header that the methods keep, as it came; binary headers may hold several in one.
  [[nodiscard]] std::optional<std::string_view> Find(std::string_view name) const;
  [[nodiscard]] std::size_t Count(std::string_view name) const;

  // The memory of the kept headers if they are unusually large, otherwise 0: usual ones are part of the cost of a call.
  [[nodiscard]] std::size_t excess_bytes() const { return memory_ > kUsualBytes ? memory_ : 0; }
  // Forgets the kept headers if they are unusually large.
  void DropExcess();

 private:
  static constexpr std::size_t kUsualBytes = 512;

  void Keep(std::string_view name, std::string_view value);

  const Methods& methods_;
  const Method* method_ = nullptr;
  std::string unknown_path_;
  std::string encoding_;  // empty: none
  std::optional<Duration> timeout_;
  std::vector<std::pair<std::string_view, std::string>> kept_;
  std::size_t kept_bytes_ = 0;  // of the values
  std::size_t kept_count_ = 0;
  std::size_t memory_ = 0;
  bool is_post_ = false;
  bool is_grpc_ = false;
};

}  // namespace metasrv::net
