#include "bench/worker.h"

#include <thread>
#include <utility>

#include "common/check.h"
#include "net/text.h"

namespace metasrv::bench {
namespace {

// So that a server that is down is not asked a hundred thousand times per second.
constexpr Duration kPauseAfterError = Duration::Millis(10);
constexpr std::uint64_t kReportEvery = 100;

Endpoint Split(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  const std::string port = colon == std::string::npos ? "0" : address.substr(colon + 1);
  return {address.substr(0, colon), static_cast<std::uint16_t>(std::strtoul(port.c_str(), nullptr, 10))};
}

}  // namespace

Connection::Connection(LoadThread& thread, std::string address, const Headers& headers)
    : thread_(thread), address_(std::move(address)) {
  for (const auto& [name, value] : headers) {
    headers_.emplace_back(name, name.ends_with("-bin") ? net::EncodeBase64(value) : value);
  }
}

std::shared_ptr<net::ClientCall> Connection::Open(const char* method, std::shared_ptr<net::AnswerHandler> handler) {
  if (connection_ == nullptr) {
    const rpc::ClientConnection::Events events{
        [] {}, [this](io::StreamEnd, const std::string&) { ending_ = std::move(connection_); },
        [this] { ending_.reset(); }};
    connection_ =
        std::make_unique<rpc::ClientConnection>(address_, thread_.dialer.Dial(Split(address_)), thread_.clock, events);
  }
  std::vector<net::Field> fields;
  for (const auto& [name, value] : headers_) fields.push_back({name, value, true});
  return connection_->session().Open(method, fields, std::move(handler));
}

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
      random_(Prng(index).Fork("worker")) {}

void Worker::Start() {
  ++thread_.workers_left;
  Next();
}

void Worker::Next() {
  if (number_ >= operations_ || thread_.over.load(std::memory_order_relaxed)) {
    if (--thread_.workers_left == 0) thread_.loop.Stop();
    return;
  }
  if (!thread_.schedule) return Begin();
  const auto early = thread_.schedule->Due(index_, number_) - std::chrono::steady_clock::now();
  const auto wait = Duration::Micros(std::chrono::ceil<std::chrono::microseconds>(early).count());
  if (wait <= Duration()) return Begin();
  thread_.loop.RunAt(thread_.clock.Now() + wait, [this] { Next(); });
}

void Worker::Begin() {
  const Call call = thread_.workload.Make(index_, number_, random_);
  reply_bytes_min_ = call.reply_bytes_min;
  reply_bytes_ = 0;
  measured_ = thread_.measuring.load(std::memory_order_relaxed);
  sent_ = std::chrono::steady_clock::now();
  started_ = thread_.schedule ? thread_.schedule->Due(index_, number_) : sent_;
  // The worker outlives its calls, which therefore need not own it.
  call_ = connection_.Open(call.method, std::shared_ptr<net::AnswerHandler>(std::shared_ptr<void>(), this));
  call_->Send(call.request);
  call_->EndRequest();
}

void Worker::GiveUpIfLate(SteadyTime now) {
  if (call_ != nullptr && now - sent_ > std::chrono::microseconds(thread_.timeout.micros())) call_->Cancel();
}

void Worker::OnEnd(const net::CallEnd& end) {
  std::expected<std::string, std::string> result = std::string();
  if (!end.status.ok()) {
    result = std::unexpected(std::to_string(static_cast<int>(end.status.code)) + ": " + end.status.text);
  } else if (reply_bytes_ < reply_bytes_min_) {
    result = std::unexpected("a reply of " + std::to_string(reply_bytes_) + " bytes, expected " +
                             std::to_string(reply_bytes_min_));
  } else if (thread_.on_result) {
    result = std::to_string(reply_bytes_) + " bytes";
  }
  NoteOperation(thread_, number_++, started_, measured_, result);
  call_ = nullptr;
  const Duration pause = end.status.ok() ? thread_.workload.pause() : kPauseAfterError;
  if (pause == Duration()) return Next();
  thread_.loop.RunAt(thread_.clock.Now() + pause, [this] { Next(); });
}

}  // namespace metasrv::bench
