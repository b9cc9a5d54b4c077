// How a SimPipe delivers a segment: delay, slow readers, clogged links, retransmission and resets.

#include <algorithm>
#include <utility>

#include "io/sim/sim_pipe.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kStreamDelay("stream.delay");
constexpr DrawKind kStreamStall("stream.stall");
constexpr DrawKind kStreamStallFor("stream.stall_for");

// A slow client reads again after this time at the latest.
constexpr Duration kReadPauseMax = Duration::Millis(200);
// Linux's retransmission timeouts, of a SYN and of data, and its initial congestion window.
constexpr Duration kSynTimeout = Duration::Seconds(1);
constexpr Duration kRetransmissionTimeout = Duration::Millis(200);
constexpr int kCongestionWindow = 10;
// The connect timeout and TCP_USER_TIMEOUT that io/real/posix/socket_dialer sets.
constexpr Duration kConnectTimeout = Duration::Seconds(2);
constexpr Duration kDiallerTimeout = Duration::Seconds(5);
// By default, Linux retransmits for about this long.
constexpr Duration kAcceptorTimeout = Duration::Seconds(900);

}  // namespace

void SimPipe::Route(SimNetwork& network, NodeId acceptor, Closure on_syn_arrived) {
  network_ = &network;
  ends_[kDialler].machine = NodeId(ends_[kDialler].owner.node);
  ends_[kAcceptor].machine = acceptor;
  ends_[kDialler].peer = SimNames::AddressOf(acceptor);
  SendSegment(kDialler, 0, std::move(on_syn_arrived));
  world_.At(world_.now() + kConnectTimeout, ends_[kDialler].owner, EventKind::kTimer, number_,
            [weak = weak_from_this()] {
              const auto self = weak.lock();
              if (!self || self->ends_[kDialler].state != State::kOpening) return;
              self->AbortSilently(kDialler, StreamEnd::kNotReached, "connection timed out");
            });
}

void SimPipe::SendSegment(Side from, std::uint64_t payload, Closure event) {
  End& end = ends_[from];
  if (network_ != nullptr && network_->IsOff(end.machine)) end.is_forgotten = true;
  if (is_silent_ || end.is_forgotten) return;
  end.last_arrival = std::max(end.last_arrival, world_.now() + DrawDelay(from, payload));
  if (network_ != nullptr) network_->ExpectArrival(end.last_arrival);
  end.sent.push_back({payload, std::move(event)});
  world_.At(end.last_arrival, ReceiverOf(from), EventKind::kArrival, payload, [self = shared_from_this(), from] {
    ++self->ends_[from].due;
    if (!self->ends_[from].is_waiting) self->Deliver(from);
  });
}

Duration SimPipe::DrawDelay(Side from, std::uint64_t bytes) {
  const std::uint64_t number = ends_[from].draws++;
  if (network_ != nullptr) return network_->DrawSegmentDelay(ends_[from].machine, ends_[Other(from)].machine, bytes);
  Draws& draws = world_.draws();
  const Duration delay = draws.BetweenAt(kStreamDelay, ActorOf(from), number, faults_.delay_min, faults_.delay_max);
  if (!draws.ChanceAt(kStreamStall, ActorOf(from), number, faults_.stall_ppm)) return delay;
  return delay + draws.BetweenAt(kStreamStallFor, ActorOf(from), number, Duration(), faults_.stall_max);
}

// A machine receives segments whether or not its process is running.
Actor SimPipe::ReceiverOf(Side from) const {
  const End& to = ends_[Other(from)];
  return network_ != nullptr ? Actor::AnyLife(to.machine) : to.owner;
}

void SimPipe::Deliver(Side from) {
  End& end = ends_[from];
  end.is_waiting = true;
  if (network_ != nullptr ? HoldInNetwork(from) : HoldForReader(from)) return;
  Segment segment = std::move(end.sent.front());
  end.sent.pop_front();
  end.is_waiting = --end.due > 0;
  if (end.is_waiting) DeliverAt(from, world_.now());
  if (ends_[Other(from)].is_forgotten) {
    AnswerWithReset(Other(from));
  } else {
    segment.on_arrival();
  }
}

void SimPipe::DeliverAt(Side from, Instant when) {
  world_.At(when, ReceiverOf(from), EventKind::kArrival, number_,
            [self = shared_from_this(), from] { self->Deliver(from); });
}

bool SimPipe::HoldForReader(Side from) {
  End& end = ends_[from];
  if (from == kDialler || faults_.read_bytes_per_second == 0) return false;
  if (world_.now() < end.read_at) {
    DeliverAt(from, end.read_at);
    return true;
  }
  const std::uint64_t micros = end.sent.front().bytes * 1'000'000 / faults_.read_bytes_per_second;
  end.read_at = world_.now() + std::min(Duration::Micros(static_cast<std::int64_t>(micros)), kReadPauseMax);
  return false;
}

bool SimPipe::HoldInNetwork(Side from) {
  End& end = ends_[from];
  const NodeId to = ends_[Other(from)].machine;
  if (network_->IsClogged(end.machine, to)) {
    network_->AfterClog(end.machine, to, [self = shared_from_this(), from] { self->DeliverAt(from, Instant()); });
    return true;
  }
  end.unacknowledged = network_->IsCut(to, end.machine) ? end.unacknowledged + 1 : 0;
  if (network_->IsCut(end.machine, to) || network_->IsOff(to) || end.unacknowledged > kCongestionWindow) {
    Retransmit(from);
    return true;
  }
  end.stalled_for = Duration();
  return false;
}

void SimPipe::Retransmit(Side from) {
  End& end = ends_[from];
  if (end.is_forgotten) return;
  const bool is_handshake = ends_[kDialler].state == State::kOpening;
  const Duration timeout = end.stalled_for + (is_handshake ? kSynTimeout : kRetransmissionTimeout);
  const Duration left = (from == kDialler ? kDiallerTimeout : kAcceptorTimeout) - end.stalled_for;
  if (timeout >= left) {
    world_.At(world_.now() + left, end.owner, EventKind::kTimer, number_, [self = shared_from_this(), from] {
      self->AbortSilently(from, StreamEnd::kSilent, "connection timed out");
    });
    return;
  }
  end.stalled_for = end.stalled_for + timeout;
  // Only the dialler's segments carry messages between nodes, so only its retransmissions count for
  // SimNetwork::LastArrival.
  if (from == kDialler) network_->ExpectArrival(world_.now() + timeout);
  DeliverAt(from, world_.now() + timeout);
}

void SimPipe::AbortSilently(Side side, StreamEnd end, const std::string& reason) {
  ends_[side].is_forgotten = true;
  Close(side, end, reason);
}

// A lost reset is not retransmitted. The next segment that arrives triggers another reset.
void SimPipe::AnswerWithReset(Side from) {
  const Side to = Other(from);
  const NodeId here = ends_[from].machine;
  const NodeId there = ends_[to].machine;
  if (ends_[to].state == State::kClosed || network_->IsCut(here, there) || network_->IsClogged(here, there)) return;
  world_.At(
      world_.now() + DrawDelay(from), ends_[to].owner, EventKind::kArrival, number_,
      [self = shared_from_this(), to] { self->AbortSilently(to, StreamEnd::kClosed, "the connection was reset"); });
}

}  // namespace metasrv::io
