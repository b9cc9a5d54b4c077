#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "net/backlog.h"

namespace metasrv::net {

// Unusually large headers and incomplete frames count this many times. No working client sends much of either, so
// they may fill only a sixteenth of a limit that is meant for messages.
inline constexpr std::size_t kOverheadWeight = 16;

// Somebody who keeps requests that are not complete or not begun.
class RequestHolder {
 public:
  [[nodiscard]] virtual std::size_t held_bytes() const = 0;
  // Refuses the request that holds most.
  virtual void GiveUpLargest() = 0;

 protected:
  ~RequestHolder() = default;
};

// Limits on all connections of a gRPC port together, besides the one on requests that are arriving.
struct PortLimits {
  std::size_t decoded_bytes_max = SIZE_MAX;  // of large requests that are being served (ServerCall::Reserve)
  std::size_t answers_bytes_max = SIZE_MAX;  // that clients have not read (Backlog)
  std::size_t calls_max = SIZE_MAX;          // that are open
};

// Counts what all connections of a port hold. When arriving requests take more than `bytes_max`, the connection that
// holds most loses its largest request; other connections are not affected.
class Intake {
 public:
  explicit Intake(std::size_t bytes_max, const PortLimits& limits = {})
      : bytes_max_(bytes_max), limits_(limits), backlog_(limits.answers_bytes_max) {}

  void Join(RequestHolder& holder) { holders_.push_back(&holder); }
  void Leave(RequestHolder& holder) { std::erase(holders_, &holder); }

  // A holder keeps so much more, or less. Requires: it tells the new amount already.
  void Add(std::size_t bytes) {
    bytes_ += bytes;
    while (bytes_ > bytes_max_) {
      const auto most = std::ranges::max_element(holders_, {}, [](const auto* holder) { return holder->held_bytes(); });
      (*most)->GiveUpLargest();
    }
  }
  void Remove(std::size_t bytes) { bytes_ -= bytes; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  // What requests may spend on optimisations: the unused part of the first half of the limit.
  [[nodiscard]] std::size_t spare_bytes() const { return bytes_max_ / 2 - std::min(bytes_, bytes_max_ / 2); }
  [[nodiscard]] const Backlog& backlog() const { return backlog_; }
  [[nodiscard]] std::size_t calls() const { return calls_; }
  [[nodiscard]] std::size_t decoded_bytes() const { return *decoded_bytes_; }

 private:
  friend class ServerCall;
  friend class ServerSession;

  const std::size_t bytes_max_;
  const PortLimits limits_;
  Backlog backlog_;
  std::size_t calls_ = 0;
  // Shared, because a call may outlive its port.
  const std::shared_ptr<std::size_t> decoded_bytes_ = std::make_shared<std::size_t>(0);
  std::size_t bytes_ = 0;
  std::vector<RequestHolder*> holders_;  // those that keep something
};

}  // namespace metasrv::net
