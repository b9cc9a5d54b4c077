#pragma once

#include <atomic>
#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "loadgen/connection.h"
#include "loadgen/histogram.h"
#include "loadgen/schedule.h"
#include "loadgen/workload.h"

namespace metasrv::loadgen {

// So that a server that is down is not asked a hundred thousand times per second.
inline constexpr Duration kPauseAfterError = Duration::Millis(10);

// What the workers of one thread share; only that thread touches it, but for the flags.
struct LoadThread {
  LoadThread(const Workload& the_workload, const std::atomic<bool>& is_measuring, const std::atomic<bool>& is_over,
             const io::SocketSecurity& security)
      : workload(the_workload), measuring(is_measuring), over(is_over), network(security) {}

  const Workload& workload;
  const std::atomic<bool>& measuring;
  const std::atomic<bool>& over;     // no more operations are started
  std::optional<Schedule> schedule;  // none: closed loop
  std::uint64_t seed = 0;
  std::function<void(std::uint64_t number, const std::string& result)> on_result;

  Network network;

  std::uint64_t workers_left = 0;
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  Histogram latency;
  std::string first_error;
};

// What became of an operation goes into the figures of its thread.
void NoteOperation(LoadThread& thread, std::uint64_t number, SteadyTime started, bool measured,
                   const std::expected<std::string, std::string>& result);

// One closed loop of composite operations, on the calling thread, to its end.
void RunComposite(LoadThread& thread, const CallTarget& target, std::uint64_t index, std::uint64_t operations);

// One worker on the event loop. Replies to single calls are counted, not parsed, so that the client costs little.
class Worker final : private net::AnswerHandler {
 public:
  // All references must outlive the worker. `index` counts from 1.
  Worker(LoadThread& thread, Connection& connection, std::uint64_t index, std::uint64_t operations);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Sends the first call, or leaves when there is nothing to do.
  void Start();
  // Gives the present call up if it takes too long.
  void GiveUpIfLate(SteadyTime now);

 private:
  void Next();
  void Begin();
  void Send(const Call& call);
  void End(const std::expected<std::string, std::string>& result, bool was_answered);
  void OnMessage(std::string_view message) override { reply_bytes_ += message.size(); }
  void OnEnd(const net::CallEnd& end) override;

  LoadThread& thread_;
  Connection& connection_;
  const std::uint64_t index_;
  const std::uint64_t operations_;
  Prng random_;
  std::uint64_t number_ = 0;

  SteadyTime started_;  // latency counts from here: the scheduled time, if there is a schedule
  SteadyTime sent_;
  bool measured_ = false;  // the measured time had begun when the call was sent
  std::size_t reply_bytes_ = 0;
  std::size_t reply_bytes_min_ = 0;
  std::shared_ptr<net::ClientCall> call_;
};

}  // namespace metasrv::loadgen
