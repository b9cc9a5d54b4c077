#include "loadgen/worker.h"

#include <thread>
#include <utility>

namespace metasrv::loadgen {
namespace {

constexpr std::uint64_t kReportEvery = 100;

}  // namespace

void NoteOperation(LoadThread& thread, std::uint64_t number, SteadyTime started, bool measured,
                   const std::expected<std::string, std::string>& result) {
  const auto took = std::chrono::steady_clock::now() - started;
  if (measured) {
    ++(result ? thread.succeeded : thread.failed);
    thread.latency.Record(static_cast<std::uint64_t>(std::chrono::nanoseconds(took).count()));
  }
  if (!result && thread.first_error.empty()) thread.first_error = result.error();
  if (thread.on_result && number % kReportEvery == 0) {
    thread.on_result(number, result ? "Ok(" + *result + ")" : "Err(" + result.error() + ")");
  }
}

void RunComposite(LoadThread& thread, const CallTarget& target, std::uint64_t index, std::uint64_t operations) {
  for (std::uint64_t number = 0; number < operations && !thread.over.load(std::memory_order_relaxed); ++number) {
    const auto started = thread.schedule ? thread.schedule->Due(index, number) : std::chrono::steady_clock::now();
    std::this_thread::sleep_until(started);
    if (thread.over.load(std::memory_order_relaxed)) return;
    const bool measured = thread.measuring.load(std::memory_order_relaxed);
    const auto done = thread.workload.Perform(index, number, target);
    std::expected<std::string, std::string> result = "done";
    if (!done) result = std::unexpected(done.error());
    NoteOperation(thread, number, started, measured, result);
    if (!done) std::this_thread::sleep_for(std::chrono::microseconds(kPauseAfterError.micros()));
  }
}

Worker::Worker(LoadThread& thread, Connection& connection, std::uint64_t index, std::uint64_t operations)
    : thread_(thread),
      connection_(connection),
      index_(index),
      operations_(operations),
      random_(MixHash(thread.seed, index)) {}

void Worker::Start() {
  ++thread_.workers_left;
  Next();
}

void Worker::Next() {
  if (number_ >= operations_ || thread_.over.load(std::memory_order_relaxed)) {
    if (--thread_.workers_left == 0) thread_.network.loop.Stop();
    return;
  }
  if (!thread_.schedule) return Begin();
  const auto early = thread_.schedule->Due(index_, number_) - std::chrono::steady_clock::now();
  const auto wait = Duration::Micros(std::chrono::ceil<std::chrono::microseconds>(early).count());
  if (wait <= Duration()) return Begin();
  thread_.network.loop.RunAt(thread_.network.clock.Now() + wait, [this] { Next(); });
}

void Worker::Begin() {
  const std::optional<Call> call =
      thread_.workload.is_chained() ? std::nullopt : std::optional(thread_.workload.Make(index_, number_, random_));
  measured_ = thread_.measuring.load(std::memory_order_relaxed);
  sent_ = std::chrono::steady_clock::now();
  started_ = thread_.schedule ? thread_.schedule->Due(index_, number_) : sent_;
  if (call) return Send(*call);
  Spawn(thread_.workload.Chain(index_, number_, random_, connection_), [this](const TaskOutcome& outcome) {
    outcome ? End("done", true) : End(std::unexpected(outcome.error()), false);
  });
}

void Worker::Send(const Call& call) {
  reply_bytes_min_ = call.reply_bytes_min;
  reply_bytes_ = 0;
  // The worker outlives its calls, which therefore need not own it.
  call_ = connection_.Open(call.method, std::shared_ptr<net::AnswerHandler>(std::shared_ptr<void>(), this));
  call_->Send(call.request);
  call_->EndRequest();
}

void Worker::GiveUpIfLate(SteadyTime now) {
  if (call_ != nullptr && now - sent_ > std::chrono::microseconds(thread_.network.timeout.micros())) call_->Cancel();
}

void Worker::OnEnd(const net::CallEnd& end) {
  std::expected<std::string, std::string> result = std::string();
  if (!end.status.ok()) {
    result = std::unexpected(Describe(end.status));
  } else if (reply_bytes_ < reply_bytes_min_) {
    result = std::unexpected("a reply of " + std::to_string(reply_bytes_) + " bytes, expected " +
                             std::to_string(reply_bytes_min_));
  } else if (thread_.on_result) {
    result = std::to_string(reply_bytes_) + " bytes";
  }
  call_ = nullptr;
  End(result, end.status.ok());
}

void Worker::End(const std::expected<std::string, std::string>& result, bool was_answered) {
  NoteOperation(thread_, number_++, started_, measured_, result);
  const Duration pause = was_answered ? thread_.workload.pause() : kPauseAfterError;
  if (pause == Duration()) return Next();
  thread_.network.loop.RunAt(thread_.network.clock.Now() + pause, [this] { Next(); });
}

}  // namespace metasrv::loadgen
