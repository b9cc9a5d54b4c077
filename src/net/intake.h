#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "net/backlog.h"
#include "net/limit.h"

namespace metasrv::net {

// Each byte of unusually large headers and of incomplete frames counts as this many bytes. No well-behaved client sends
// much of either, so they may fill only a sixteenth of a limit that is meant for messages.
inline constexpr std::size_t kOverheadWeight = 16;

// A connection that buffers requests which are incomplete, or whose processing has not begun.
class RequestHolder {
 public:
  [[nodiscard]] virtual std::size_t held_bytes() const = 0;
  // Rejects the request that holds the most memory, and frees that memory.
  virtual void RejectLargestRequest() = 0;

 protected:
  ~RequestHolder() = default;
};

// Limits on all connections of a gRPC port together. The limit on arriving requests is a separate argument of Intake.
struct PortLimits {
  std::size_t decoded_bytes_max = SIZE_MAX;  // memory of large requests in progress (ServerCall::Reserve)
  std::size_t answers_bytes_max = SIZE_MAX;  // responses that clients have not read (Backlog)
  std::size_t calls_max = SIZE_MAX;          // open calls
};

// The memory budget of a gRPC port, shared by its ServerSessions. When the buffered requests exceed `bytes_max`, the
// connection that holds the most has its largest request rejected; other connections are not affected.
class Intake {
 public:
  // `refusals` counts the calls that end because of a limit. It may be null, and must outlive the sessions.
  explicit Intake(std::size_t bytes_max, const PortLimits& limits = {}, Refusals* refusals = nullptr)
      : bytes_max_(bytes_max), limits_(limits), refusals_(refusals), backlog_(limits.answers_bytes_max) {}

  void Join(RequestHolder& holder) { holders_.push_back(&holder); }
  void Leave(RequestHolder& holder) { std::erase(holders_, &holder); }

  // Add and Remove record that a holder now buffers `bytes` more, or less. Requires: its held_bytes() already returns
  // the new amount.
  void Add(std::size_t bytes) {
    bytes_ += bytes;
    while (bytes_ > bytes_max_) {
      const auto most = std::ranges::max_element(holders_, {}, [](const auto* holder) { return holder->held_bytes(); });
      (*most)->RejectLargestRequest();
    }
  }
  void Remove(std::size_t bytes) { bytes_ -= bytes; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  // Returns the memory that requests may spend on optimisations: the unused part of the first half of the limit.
  [[nodiscard]] std::size_t spare_bytes() const { return bytes_max_ / 2 - std::min(bytes_, bytes_max_ / 2); }
  [[nodiscard]] const Backlog& backlog() const { return backlog_; }
  [[nodiscard]] std::size_t calls() const { return calls_; }
  [[nodiscard]] std::size_t decoded_bytes() const { return *decoded_bytes_; }

 private:
  friend class ServerCall;
  friend class ServerSession;

  void CountRefusal(Limit limit) {
    if (refusals_ != nullptr) refusals_->Count(limit);
  }

  const std::size_t bytes_max_;
  const PortLimits limits_;
  Refusals* const refusals_;
  Backlog backlog_;
  std::size_t calls_ = 0;
  // The counter is shared, because a call may outlive its port.
  const std::shared_ptr<std::size_t> decoded_bytes_ = std::make_shared<std::size_t>(0);
  std::size_t bytes_ = 0;
  std::vector<RequestHolder*> holders_;  // the connections that buffer at least one byte
};

}  // namespace metasrv::net
