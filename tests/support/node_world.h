#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/node.h"
#include "sm/mem_store.h"

namespace metasrv::test {

// A hand-made world for tests of the node: one virtual clock and one queue for all nodes, everything in the order it
// was asked for. Small and explicit, where io/sim is rich: a test says exactly what is slow, lost or broken.

class ManualLoop final : public io::EventLoop, public io::Clock {
 public:
  void Post(io::Closure task) override { ready_.push_back(std::move(task)); }
  io::TimerId RunAt(Instant at, io::Closure task) override;
  void Cancel(io::TimerId timer) override;
  [[nodiscard]] Instant Now() const override { return now_; }
  [[nodiscard]] Instant AwakeNow() const override { return now_; }
  [[nodiscard]] WallMillis WallNow() const override { return WallMillis(wall_origin_ + Millis()); }
  [[nodiscard]] Duration ThreadCpuTime() const override { return cpu_time_ = cpu_time_ + cpu_time_per_job; }

  void SetWall(std::uint64_t millis) { wall_origin_ = millis - Millis(); }
  // Runs what is due now, timers of this instant included.
  void RunReady();
  // The whole process is suspended for `duration`: time passes and nothing runs.
  void StandStill(Duration duration) { now_ = now_ + duration; }
  // Lets `duration` pass, running everything in order.
  void RunFor(Duration duration);

  Duration cpu_time_per_job;  // between two readings of ThreadCpuTime

 private:
  [[nodiscard]] std::uint64_t Millis() const { return static_cast<std::uint64_t>(now_.micros() / 1000); }

  Instant now_ = Instant::FromMicros(1'000'000);
  std::uint64_t wall_origin_ = 1'700'000'000'000;
  std::deque<io::Closure> ready_;
  std::map<std::pair<Instant, io::TimerId>, io::Closure> timers_;
  std::map<io::TimerId, Instant> timer_times_;
  io::TimerId last_timer_ = 0;
  mutable Duration cpu_time_;
};

// Does the work in a later turn of the loop.
class InlineAside final : public io::Executor {
 public:
  explicit InlineAside(io::EventLoop& loop) : loop_(loop) {}
  void Run(io::Closure work, io::Closure then) override {
    loop_.Post([work = std::move(work), then = std::move(then)]() mutable {
      work();
      then();
    });
  }

 private:
  io::EventLoop& loop_;
};

// An executor on which each job takes one millisecond.
class FixedLatencyExecutor final : public io::Executor {
 public:
  explicit FixedLatencyExecutor(ManualLoop& loop) : loop_(loop) {}
  void Run(io::Closure work, io::Closure then) override {
    work();
    loop_.RunAt(loop_.Now() + Duration::Millis(1), std::move(then));
  }

 private:
  ManualLoop& loop_;
};

// Keeps the log in memory and reports each write in the next turn of the loop.
class FakeLogStore final : public io::LogStore {
 public:
  explicit FakeLogStore(ManualLoop& loop) : loop_(loop) {}

  [[nodiscard]] std::expected<io::LogContents, io::Error> Visit(const Visitor& visit) const override;
  void Read(LogIndex begin, LogIndex end, std::size_t bytes_max, ReadDone done) const override;
  [[nodiscard]] std::unique_ptr<io::EntryCursor> Scan(LogIndex begin, LogIndex end) const override;
  void Write(io::LogBatch batch, Done done) override;
  [[nodiscard]] io::LogStats Stats() const override { return {.wal_bytes = 0, .wal_offset = 0, .entry_count = 0}; }

  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() const override { return free_bytes; }
  [[nodiscard]] bool HasRoom() override { return has_room; }
  [[nodiscard]] io::SyncLatency sync_latency() const override { return {latency, latency}; }

  // Completes what was held back.
  void Release();

  io::LogContents contents;
  std::vector<io::LogBatch> written;  // every batch, without the entries' content being copied
  // Hears of every write before it is made.
  std::function<void(const io::LogBatch& batch)> on_write = [](const io::LogBatch&) {};
  bool hold = false;     // writes do not complete
  bool fail = false;     // writes fail
  bool has_room = true;  // otherwise writes that append entries fail
  Duration latency;      // of each write
  mutable std::size_t reads = 0;
  std::optional<std::uint64_t> free_bytes;

 private:
  ManualLoop& loop_;
  std::vector<Done> held_;
  Instant last_due_;  // of the writes with a latency
};

class FakeNetwork;

class FakeTransport final : public io::Transport {
 public:
  FakeTransport(FakeNetwork& network, Endpoint self) : network_(network), self_(std::move(self)) {}
  ~FakeTransport() override;
  FakeTransport(const FakeTransport&) = delete;
  FakeTransport& operator=(const FakeTransport&) = delete;

  void Start(MessageHandler on_message, CallHandler on_call) override;
  void Send(const Endpoint& to, std::string bytes) override;
  void Call(const Endpoint& to, std::string request, Duration timeout, CallDone done) override;
  void SetDisconnectHandler(DisconnectHandler on_disconnect) override { on_disconnect_ = std::move(on_disconnect); }
  void Reconnect(const Endpoint& to) override;
  void RejectSender() override { ++rejections; }
  // The connection to `peer` is closed from the other side.
  void Disconnect(const Endpoint& peer) const {
    if (on_disconnect_) on_disconnect_(peer);
  }

  int rejections = 0;

 private:
  friend class FakeNetwork;
  FakeNetwork& network_;
  Endpoint self_;
  MessageHandler on_message_;
  CallHandler on_call_;
  DisconnectHandler on_disconnect_;
};

// Delivers after one millisecond, unless one of the two ends is cut off. Calls to where nobody listens are refused.
class FakeNetwork {
 public:
  explicit FakeNetwork(ManualLoop& loop) : loop_(loop) {}

  std::set<Endpoint> cut_off;
  std::set<Endpoint> refuses_calls;      // messages get through
  std::map<Endpoint, Endpoint> aliases;  // other names, and what they stand for
  std::set<Endpoint> reconnected;        // names that a node has asked to resolve again
  bool lose_replies = false;             // calls are served, but the answers get lost
  // Hears of every message that is sent, delivered or not.
  std::function<void(const std::string& bytes)> on_send = [](const std::string&) {};

 private:
  friend class FakeTransport;
  [[nodiscard]] bool IsCut(const Endpoint& from, const Endpoint& to) const {
    return cut_off.contains(from) || cut_off.contains(to);
  }
  [[nodiscard]] FakeTransport* Reach(const Endpoint& from, const Endpoint& to);

  ManualLoop& loop_;
  std::map<Endpoint, FakeTransport*> listening_;
};

class FakeTrace final : public TraceSink {
 public:
  void Emit(NodeId node, const TraceEvent& event) override;
  [[nodiscard]] bool Has(const std::string& text) const;

  std::vector<TraceEvent> events;
};

// One machine: its disk survives the node that runs on it.
struct Machine {
  Machine(ManualLoop& loop, FakeNetwork& network, NodeId id);

  NodeId id;
  Endpoint endpoint;
  std::uint64_t seed;  // of the node's random numbers; an emptied disk needs another one
  std::uint64_t start_count = 0;
  FakeLogStore log;
  sm::MemStore state;
  FakeTrace trace;
  std::unique_ptr<FakeTransport> transport;
  InlineAside on_loop;
  io::Executor* aside = &on_loop;       // not owned
  io::Executor* background = &on_loop;  // not owned
  sm::Store* store = &state;            // what the node uses; not owned
  std::unique_ptr<node::Node> node;
  node::NodeOptions options;
  std::vector<std::string> lines;                           // of JoinAndRegister
  std::optional<std::expected<void, std::string>> started;  // its result
  std::vector<std::string> fatal;
  std::optional<node::Exit> exit;  // of the present life
  std::optional<CommitDelay> file_work;
  std::function<void(node::Place)> on_place;
};

class NodeWorld {
 public:
  NodeWorld() : network(loop) {}
  ~NodeWorld();

  // A machine with default options and an empty disk; its node is not running yet.
  Machine& Add(std::uint64_t id);
  // Creates and starts the node, and lets it join and register.
  void Start(std::uint64_t id);
  // As Start, without joining and registering.
  void StartBare(std::uint64_t id);
  // Lets a node that StartBare has started join and register.
  void Join(std::uint64_t id);
  // Ends the node as a crash does: what the disk has stays.
  void Crash(std::uint64_t id);

  Machine& operator[](std::uint64_t id) { return *machines_.at(id); }
  node::Node& node(std::uint64_t id) { return *machines_.at(id)->node; }
  // The node that leads, once one does; runs the world until then.
  std::uint64_t AwaitLeader();

  // Starts node 1 as a single node and lets the others join one after the other.
  void GrowTo(std::uint64_t size);

  // Issues a write and runs the world until it is answered.
  node::Outcome Put(std::uint64_t via, const std::string& key, const std::string& value);
  // The value of `key` as a linearizable read through `via` sees it; "?" when the read failed.
  std::string Get(std::uint64_t via, const std::string& key);
  pb::ForwardReply Ask(std::uint64_t via, pb::ForwardRequest request);

  // Runs until `done` holds, at most `limit` of virtual time. Whether it holds.
  bool RunUntil(const std::function<bool()>& done, Duration limit = Duration::Seconds(70));

  ManualLoop loop;
  FakeNetwork network;

 private:
  std::map<std::uint64_t, std::unique_ptr<Machine>> machines_;
};

// All entries of an export.
[[nodiscard]] std::vector<Entry> LogOf(const node::ExportSource& source);

[[nodiscard]] pb::Command PutCommand(const std::string& key, const std::string& value);

}  // namespace metasrv::test
