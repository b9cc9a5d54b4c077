// watch-bench ADDRESS WATCHERS CONNECTIONS WRITES VALUE_BYTES STALLED PID: many watches of one key on one node.
// Measures what an idle watch costs the server (process PID) and how long after the sending of a write each watcher is
// told; with STALLED watchers that take nothing, in alternating rounds with and without them. Prints one JSON object.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <iostream>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>

#include "client/meta_client.h"
#include "loadgen/histogram.h"

namespace {

using Clock = std::chrono::steady_clock;
namespace client = metasrv::client;

constexpr const char* kKey = "watched/key";
constexpr const char* kBallastKey = "watched/ballast";
constexpr int kRounds = 6;
constexpr std::uint64_t kWarmUpWrites = 3;
constexpr std::size_t kBallastBytes = 100'000;
constexpr int kBallastWrites = 20;  // fill the windows and buffers between a server and a client that reads nothing
constexpr auto kPauseBetweenWrites = std::chrono::milliseconds(20);
constexpr auto kTimeout = metasrv::Duration::Seconds(60);

[[noreturn]] void Fail(const std::string& why) {
  std::cerr << "watch-bench: " << why << std::endl;
  std::exit(1);
}

// Runs the calls of `queue` until `is_done` holds.
void RunUntil(client::CallQueue& queue, const char* what, const auto& is_done) {
  while (!is_done()) {
    if (!queue.RunOne(kTimeout)) Fail(std::string("timeout while waiting for ") + what);
  }
}

// Watches that end with the group. They are stalled while their queue does not run.
struct Watchers {
  ~Watchers() { is_closing = true; }

  bool is_closing = false;
  client::CallQueue queue;
};

std::uint64_t ResidentKilobytes(const std::string& pid) {
  std::ifstream status("/proc/" + pid + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("VmRSS:")) return std::strtoull(line.c_str() + 6, nullptr, 10);
  }
  Fail("there is no process " + pid);
}

struct Arguments {
  std::string address;
  std::size_t watchers;
  std::size_t connections;
  std::uint64_t writes;
  std::size_t value_bytes;
  std::size_t stalled;
  std::string pid;
};

class Bench {
 public:
  explicit Bench(const Arguments& arguments)
      : arguments_(arguments), writer_(arguments.address, {.shares_connection = false}) {
    for (std::size_t i = 0; i < arguments.connections; ++i) {
      sessions_.emplace_back(arguments.address, client::SessionOptions{.logs_in = false, .shares_connection = false});
    }
    if (const auto opened = writer_.Open(); !opened) Fail(opened.error());
  }

  nlohmann::ordered_json Run() {
    const std::uint64_t before = ResidentWithConnections();
    const auto began = Clock::now();
    Open(watchers_, arguments_.watchers, /*is_stalled=*/false);
    const auto opening = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - began);
    const std::uint64_t after = ResidentKilobytes(arguments_.pid);
    metasrv::loadgen::Histogram warm_up;
    metasrv::loadgen::Histogram warm_up_last;
    Measure(warm_up, warm_up_last, kWarmUpWrites);
    for (int i = 0; i < kRounds; ++i) {
      Measure(alone_, alone_last_, arguments_.writes);
      if (arguments_.stalled > 0) MeasureWithStalled();
    }
    nlohmann::ordered_json json;
    json["watchers"] = arguments_.watchers;
    json["connections"] = arguments_.connections;
    json["value_bytes"] = arguments_.value_bytes;
    json["writes"] = kRounds * arguments_.writes;
    json["opening_ms"] = opening.count();
    json["server_bytes_per_idle_watch"] = (after - before) * 1024 / arguments_.watchers;
    json["told_ms"] = Figures(alone_);
    json["last_told_ms"] = Figures(alone_last_);
    if (arguments_.stalled == 0) return json;
    json["stalled"] = arguments_.stalled;
    json["told_with_stalled_ms"] = Figures(stalled_);
    json["last_told_with_stalled_ms"] = Figures(stalled_last_);
    json["p99_ratio"] = static_cast<double>(stalled_.Quantile(0.99)) / static_cast<double>(alone_.Quantile(0.99));
    return json;
  }

 private:
  // A connection costs once, not per watch.
  std::uint64_t ResidentWithConnections() {
    Watchers first;
    Open(first, arguments_.connections, /*is_stalled=*/false);
    return ResidentKilobytes(arguments_.pid);
  }

  // Stalled ones watch the ballast, too.
  void Open(Watchers& watchers, std::size_t count, bool is_stalled) {
    meta::WatchRequest request;
    request.set_key(is_stalled ? "watched/" : kKey);
    if (is_stalled) request.set_key_end("watched0");
    client::Call call = client::WatchCall(request);
    opened_ = 0;
    call.on_headers = [this](const client::Headers&) { ++opened_; };
    const auto on_event = [this, &watchers](const meta::WatchResponse& message) {
      if (!watchers.is_closing) OnTold(std::strtoull(message.event().current().data().c_str(), nullptr, 10));
      return client::Done();
    };
    const auto on_end = [&watchers](const client::Done& done) {
      if (!watchers.is_closing) Fail("a watch ended: " + (done ? "" : done.error()));
    };
    for (std::size_t i = 0; i < count; ++i) {
      sessions_[i % sessions_.size()].Stream<meta::WatchResponse>(watchers.queue, call, on_event, on_end);
    }
    RunUntil(watchers.queue, "the watches to open", [&] { return opened_ == count; });
  }

  void OnTold(std::uint64_t number) {
    if (number != number_) Fail("a watcher was told of write " + std::to_string(number) + " during another one");
    last_delay_ = static_cast<std::uint64_t>(std::chrono::nanoseconds(Clock::now() - began_).count());
    delays_->Record(last_delay_);
    ++told_;
  }

  void MeasureWithStalled() {
    Watchers stalled;
    Open(stalled, arguments_.stalled, /*is_stalled=*/true);
    for (int i = 0; i < kBallastWrites; ++i) Put(kBallastKey, std::string(kBallastBytes, 'x'));
    Measure(stalled_, stalled_last_, arguments_.writes);
  }

  void Measure(metasrv::loadgen::Histogram& delays, metasrv::loadgen::Histogram& last, std::uint64_t writes) {
    delays_ = &delays;
    for (std::uint64_t i = 0; i < writes; ++i) {
      std::string value = std::to_string(++number_) + " ";
      value.resize(std::max(value.size(), arguments_.value_bytes), 'x');
      told_ = 0;
      began_ = Clock::now();
      Put(kKey, value);
      RunUntil(watchers_.queue, "the watchers to be told", [this] { return told_ == arguments_.watchers; });
      last.Record(last_delay_);
      std::this_thread::sleep_for(kPauseBetweenWrites);
    }
  }

  // The watchers run meanwhile.
  void Put(const std::string& key, const std::string& value) {
    meta::TxnRequest request;
    request.add_if_then()->mutable_put()->set_key(key);
    request.mutable_if_then(0)->mutable_put()->set_value(value);
    bool is_written = false;
    writer_.Ask<meta::TxnReply>(watchers_.queue, client::TransactionCall(request), [&is_written](const auto& reply) {
      if (!reply) Fail(reply.error());
      is_written = true;
    });
    RunUntil(watchers_.queue, "a write", [&is_written] { return is_written; });
  }

  static nlohmann::ordered_json Figures(const metasrv::loadgen::Histogram& delays) {
    const auto millis = [&](double share) { return static_cast<double>(delays.Quantile(share)) / 1e6; };
    return {{"p50", millis(0.5)},
            {"p90", millis(0.9)},
            {"p99", millis(0.99)},
            {"max", static_cast<double>(delays.max()) / 1e6}};
  }

  const Arguments arguments_;
  std::deque<client::Session> sessions_;
  client::Session writer_;
  Watchers watchers_;
  std::size_t opened_ = 0;
  // The write that is under way, and how many watchers it has reached.
  std::uint64_t number_ = 0;
  Clock::time_point began_;
  std::size_t told_ = 0;
  std::uint64_t last_delay_ = 0;
  metasrv::loadgen::Histogram* delays_ = nullptr;
  metasrv::loadgen::Histogram alone_;
  metasrv::loadgen::Histogram alone_last_;
  metasrv::loadgen::Histogram stalled_;
  metasrv::loadgen::Histogram stalled_last_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 8) {
    std::cerr << "usage: watch-bench ADDRESS WATCHERS CONNECTIONS WRITES VALUE_BYTES STALLED PID\n";
    return 2;
  }
  const auto number = [argv](int i) { return std::strtoull(argv[i], nullptr, 10); };
  std::cout << Bench({argv[1], number(2), number(3), number(4), number(5), number(6), argv[7]}).Run().dump()
            << std::endl;
  return 0;
}
