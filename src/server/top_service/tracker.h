#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/commit_delay.h"
#include "server/api/observer.h"
#include "server/top_service/call_keys.h"
#include "server/top_service/sampler.h"
#include "server/top_service/window.h"

namespace metasrv::server::top {

struct Caller {
  std::string_view login;
  std::string_view address;
  std::string_view query_id;
};

// Tracks the calls of one node from start to end, and keeps the statistics of the last minute in a ring of windows. For
// every call, it copies the caller and the first key into a reused slot. Only sampled calls update the tables of
// clients and keys. Lives on the node's loop.
class Tracker {
 public:
  static constexpr std::size_t kSlotBytes = 4864;  // the most memory of one slot, including its keys
  static constexpr std::size_t kBytesMax = 4096 * kSlotBytes;
  static constexpr std::size_t kWindows = 6;
  static constexpr Duration kWindowSpan = Duration::Seconds(10);

  // The tracker has as many slots as fit into `bytes`. Further concurrent calls are counted only by their name.
  explicit Tracker(std::size_t bytes = kBytesMax) : slots_max_(std::min(bytes, kBytesMax) / kSlotBytes) {}

  // Advances the windows and the sampler. It must be called before the first call is tracked, and then once a second.
  void Tick(Instant now);
  [[nodiscard]] Summary Summarize(Instant now, WallMillis wall_now) const;

  // These methods receive the events of CallObserver.
  [[nodiscard]] CallId Start(CallName name, const Caller& caller, std::size_t request_bytes);
  void Read(CallId id, CallName name, std::span<const std::string> keys);
  void Write(CallId id, const pb::Command& command);
  void Applied(CallId id, const pb::AppliedState& reply);
  void Delayed(CallId id, CommitDelay delay);
  void Sent(CallId id, std::size_t bytes);
  void End(const CallOutcome& outcome);

  // Describes a call for the list of slow calls, leaving `ended` unset. It must be called before End.
  [[nodiscard]] SlowCall Describe(const CallOutcome& outcome) const;

 private:
  struct OpenCall {
    std::uint32_t generation = 0;  // 0 if the slot is free
    std::uint32_t weight = 0;      // the result of Sampler::Draw; 0 if the call is not sampled
    CallName name{};
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
    std::string login;
    std::string address;
    std::string query_id;
    CallKeys keys;
    std::optional<CommitDelay> delay;
  };

  [[nodiscard]] bool IsOpen(CallId id) const {
    return id.generation != 0 && open_[id.slot].generation == id.generation;
  }
  [[nodiscard]] Window& window() { return windows_[current_]; }
  [[nodiscard]] Window::CallTotal& TotalOf(CallId id);
  void AddSample(const OpenCall& call, const CallOutcome& outcome);

  const std::size_t slots_max_;
  std::vector<OpenCall> open_;
  std::vector<std::uint16_t> free_slots_;
  std::uint32_t generation_ = 0;
  Sampler sampler_;
  std::string client_;                                  // a buffer for AddSample
  std::deque<Window> windows_ = std::deque<Window>(1);  // a ring of up to kWindows, or 5 MiB
  std::size_t current_ = 0;
  bool has_ticked_ = false;
};

}  // namespace metasrv::server::top
