#include "io/sim/trace_ring.h"

#include <algorithm>

#include "common/check.h"
#include "common/prng.h"
#include "io/sim/world.h"

namespace metasrv::io {
namespace {

std::string N(NodeId node) { return "n" + std::to_string(node.value()); }

std::string PacketText(const char* verb, const Mark& mark) {
  return N(mark.node) + " " + verb + " " + N(mark.other) + " packet " + std::to_string(mark.a) + ", " +
         std::to_string(mark.b) + " bytes" + (mark.text.empty() ? "" : ": " + mark.text);
}

std::string LinkText(const Mark& mark) { return "the way from " + N(mark.node) + " to " + N(mark.other); }

std::string TraceText(const Mark& mark) {
  std::string text =
      N(mark.node) + " " + metasrv::ToString(mark.trace) + " " + std::to_string(mark.a) + " " + std::to_string(mark.b);
  return mark.text.empty() ? text : text + " " + mark.text;
}

std::string Body(const Mark& mark) {
  switch (mark.kind) {
    case MarkKind::kTrace: return TraceText(mark);
    case MarkKind::kSent: return PacketText("->", mark);
    case MarkKind::kLost: return PacketText("-x", mark);
    case MarkKind::kArrived: return PacketText("<-", mark);
    case MarkKind::kDurable:
      return N(mark.node) + " durable: " + std::to_string(mark.a) + " writes, log ends at " + std::to_string(mark.b);
    case MarkKind::kFlushed:
      return N(mark.node) + (mark.b == 1 ? " installed" : " flushed") + ": state writes to " + std::to_string(mark.a);
    case MarkKind::kStarted: return N(mark.node) + " started, life " + std::to_string(mark.a);
    case MarkKind::kCrashed: return N(mark.node) + " ended, life " + std::to_string(mark.a);
    case MarkKind::kPaused: return N(mark.node) + " paused";
    case MarkKind::kResumed: return N(mark.node) + " resumed";
    case MarkKind::kNote: return mark.text;
    case MarkKind::kCut: return LinkText(mark) + " is cut";
    case MarkKind::kOpened: return LinkText(mark) + " is open again";
    case MarkKind::kClogged: return LinkText(mark) + " holds everything back";
    case MarkKind::kFlowing: return LinkText(mark) + " lets it go";
    case MarkKind::kDisk:
      return N(mark.node) +
             (mark.a == 0 ? " disk stands still" : " disk is " + std::to_string(mark.a) + " times slower");
    case MarkKind::kAsked: return N(mark.node) + " is asked, operation " + std::to_string(mark.a) + ": " + mark.text;
    case MarkKind::kAnswered: return "operation " + std::to_string(mark.a) + " ends: " + mark.text;
  }
  return "?";
}

bool IsCause(MarkKind kind) {
  return kind == MarkKind::kArrived || kind == MarkKind::kDurable || kind == MarkKind::kFlushed ||
         kind == MarkKind::kStarted || kind == MarkKind::kNote || kind == MarkKind::kAsked;
}

}  // namespace

std::string ToString(const Mark& mark) {
  return "#" + std::to_string(mark.event) + " " + std::to_string(mark.when.micros()) + "us " + Body(mark);
}

TraceRing::TraceRing(std::size_t capacity) { SetCapacity(capacity); }

void TraceRing::SetCapacity(std::size_t capacity) {
  CHECK_GT(capacity, 0U);
  capacity_ = capacity;
  marks_.clear();
  total_ = cause_ = 0;
}

void TraceRing::Add(Mark mark) {
  if (cause_ != 0) mark.since_cause = total_ + 1 - cause_;
  if (IsCause(mark.kind)) cause_ = total_ + 1;
  if (marks_.size() < capacity_) {
    marks_.push_back(std::move(mark));
  } else {
    marks_[total_ % capacity_] = std::move(mark);
  }
  ++total_;
}

void TraceRing::Describe(const std::string& text) {
  std::string& known = marks_[(total_ - 1) % capacity_].text;
  known += (known.empty() ? "" : ", ") + text;
}

std::vector<Mark> TraceRing::All() const {
  std::vector<Mark> marks;
  marks.reserve(marks_.size());
  for (std::size_t i = 0; i < marks_.size(); ++i) marks.push_back(marks_[(total_ - marks_.size() + i) % capacity_]);
  return marks;
}

std::vector<std::string> TraceRing::Tail(std::size_t count) const {
  std::vector<std::string> lines;
  for (std::size_t back = std::min(count, marks_.size()); back > 0; --back) {
    lines.push_back(ToString(marks_[(total_ - back) % capacity_]));
  }
  return lines;
}

void SimTrace::Emit(NodeId node, const TraceEvent& event) {
  world_.Mix(MixHash(MixHash(static_cast<std::uint64_t>(event.kind), node.value()), MixHash(event.a, event.b)));
  world_.trace().Add(
      {world_.now(), world_.event_count(), MarkKind::kTrace, event.kind, node, {}, event.a, event.b, event.text});
  if (observer_) observer_(node, event);
}

}  // namespace metasrv::io
