#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/ids.h"
#include "common/time.h"
#include "common/trace.h"

namespace metasrv::io {

enum class MarkKind : std::uint8_t {
  kTrace,    // a TraceEvent of a node
  kSent,     // other = receiver, a = packet, b = bytes
  kLost,     // as kSent: dropped by a cut, a loss or an unknown address
  kArrived,  // node = receiver, other = sender, a = packet, b = bytes
  kDurable,  // a = operations that became durable, b = end of the durable log
  kFlushed,  // a = number of the last durable state write, b = 1 for an install
  kStarted,  // a = incarnation
  kCrashed,  // a = incarnation
  kPaused,
  kResumed,
  kNote,  // text only, by the harness

  // For people only: no part of the digest.
  kCut,       // node = sender, other = receiver: what is sent from now on is lost ...
  kOpened,    // ... and arrives again
  kClogged,   // as kCut: what is sent waits ...
  kFlowing,   // ... and arrives now
  kDisk,      // a = how much slower the disk is than usual; 0: it stands still
  kAsked,     // node = who was asked, a = operation; text = what for
  kAnswered,  // a = operation; text = the answer
};

// An event that shapes a run, such as a fault, an action of the operator or an election.
struct StoryLine {
  Instant when;
  std::string text;
};

// A mark is one line of the trace, as values. ToString formats it only when the trace is printed.
struct Mark {
  Instant when;
  std::uint64_t event = 0;  // number of the event it happened in
  MarkKind kind{};
  TraceKind trace{};  // kTrace only
  NodeId node;
  NodeId other;
  std::uint64_t a = 0;
  std::uint64_t b = 0;
  std::string text;
  std::uint64_t since_cause = 0;  // how many marks earlier is the one that led to it; 0: none did
};

[[nodiscard]] std::string ToString(const Mark& mark);

// Keeps the last marks of a run for the report of a failure.
class TraceRing {
 public:
  static constexpr std::size_t kDefaultCapacity = 4096;

  explicit TraceRing(std::size_t capacity = kDefaultCapacity);

  // Sets `since_cause`. What happens to a node, such as an arrival or a sync, is the cause of the marks that follow.
  void Add(Mark mark);
  // The number of the mark that is the cause now, counted from 1; 0: none. An event that is made now inherits it.
  [[nodiscard]] std::uint64_t cause() const { return cause_; }
  void SetCause(std::uint64_t cause) { cause_ = cause; }
  // Forgets everything kept so far. Requires: capacity > 0.
  void SetCapacity(std::size_t capacity);
  // Somebody will look at every mark: texts that take time are made, too.
  void SetDetailed() { detailed_ = true; }
  [[nodiscard]] bool detailed() const { return detailed_; }
  // Adds to the text of the last mark. Requires: there is one.
  void Describe(const std::string& text);
  // All that are kept, oldest first.
  [[nodiscard]] std::vector<Mark> All() const;
  // The last `count` marks, oldest first, one line each.
  [[nodiscard]] std::vector<std::string> Tail(std::size_t count) const;
  // Marks ever added.
  [[nodiscard]] std::uint64_t total() const { return total_; }

 private:
  std::size_t capacity_ = 0;
  std::vector<Mark> marks_;  // a ring once it is full
  std::uint64_t total_ = 0;
  std::uint64_t cause_ = 0;
  bool detailed_ = false;
};

class World;

// The TraceSink of all nodes of a world: digests each event without its text, keeps it in the world's ring, and tells
// the observer, so that faults and checks can follow what the protocol does.
class SimTrace : public TraceSink {
 public:
  // The observer runs inside the node's step: it must not call into the node nor kill it, but may schedule events.
  using Observer = std::function<void(NodeId node, const TraceEvent& event)>;

  explicit SimTrace(World& world) : world_(world) {}

  void Emit(NodeId node, const TraceEvent& event) override;
  void SetObserver(Observer observer) { observer_ = std::move(observer); }

 private:
  World& world_;
  Observer observer_;
};

}  // namespace metasrv::io
