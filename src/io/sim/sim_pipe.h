#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "io/sim/faults.h"
#include "io/sim/sim_network.h"
#include "io/sim/world.h"
#include "io/stream.h"

namespace metasrv::io {

// One simulated connection: both of its ends, and the bytes between them. They arrive in order, in pieces of any size,
// and the connection may break at any of them.
//
// A connection between two machines crosses their SimNetwork as TCP does. What a cut or a powerless machine swallows is
// retransmitted with exponential back-off, until the sender's kernel gives up. A kernel that has forgotten the
// connection answers with a reset.
class SimPipe final : public std::enable_shared_from_this<SimPipe> {
 public:
  enum Side : std::uint8_t { kDialler, kAcceptor };

  // World and faults outlive the pipe. `number` names it among all, `to` is what was dialled. Without `reads` the
  // dialler takes nothing that arrives.
  SimPipe(World& world, const StreamFaults& faults, std::uint64_t number, Actor dialler, std::string to, bool reads);

  // The dialler's machine connects to `acceptor`'s over `network`, which outlives the pipe. `reach` runs when the SYN
  // arrives there. Called at most once, while is_opening().
  void Route(SimNetwork& network, NodeId acceptor, Task reach);

  // In place of Route: the dial ends before it has reached a listener.
  void FailDial(StreamEnd end, const std::string& reason) { GiveUp(kDialler, end, reason); }

  // For whoever uses that side. Called once for each.
  [[nodiscard]] std::unique_ptr<Stream> MakeStream(Side side);
  // The connection stands; the dialler hears of it later.
  void Accept(Actor acceptor);
  // There will be no connection.
  void Refuse();

  // Bytes on their way are lost, and each side gets a reset.
  void Break();
  // A relay swallows everything from now on, and acknowledges it: neither kernel notices.
  void Silence() { is_silent_ = true; }

  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] bool is_opening() const { return ends_[kDialler].state == State::kOpening; }
  // The dialler uses the connection.
  [[nodiscard]] bool is_open() const { return ends_[kDialler].state == State::kOpen; }

 private:
  friend class SimStream;
  enum class State : std::uint8_t { kOpening, kOpen, kFinishing, kClosed };
  struct Segment {
    std::uint64_t bytes = 0;
    Task on_arrival;
  };
  struct End {
    Actor owner;
    std::string peer;
    StreamHandler* handler = nullptr;  // null: nobody wants to hear anything
    State state = State::kOpening;
    bool reads = true;
    bool wants_room = false;
    bool asks_soon = false;
    bool said_last = false;
    bool heard_last = false;
    std::uint64_t on_way = 0;  // bytes that the other side has not read
    Instant last_arrival;      // of what was sent
    std::uint64_t draws = 0;

    std::deque<Segment> sent;  // and not delivered
    std::size_t due = 0;       // so many of them have had their delay
    bool is_waiting = false;   // the first one is held up, and will be tried again
    Instant read_at;           // a slow client takes the next one then

    // Between machines only:
    NodeId machine;
    bool is_forgotten = false;  // by its kernel, which retransmits nothing
    int unacknowledged = 0;     // segments that arrived while the link back was cut
    Duration stalled_for;       // the retransmission timeouts of the first segment so far
  };

  void WantSend(Side side);
  void Finish(Side side);
  void Drop(Side side);

  void AskSoon(Side side);
  void Ask(Side side);
  void Send(Side side, const std::string& bytes);
  void SayLast(Side side);
  void Connected();
  void Arrive(Side to, const std::string& piece);
  void ArriveLast(Side to);
  void Close(Side side, StreamEnd end, const std::string& reason);
  // Runs `event` at the other side, behind everything that was sent before.
  void Tell(Side from, std::uint64_t payload, Task event);
  [[nodiscard]] Duration DrawDelay(Side from, std::uint64_t bytes = 0);
  [[nodiscard]] Actor ReceiverOf(Side from) const;
  // Delivers the first segment that is due, unless it is held up.
  void Deliver(Side from);
  void DeliverAt(Side from, Instant when);
  // True: the first segment can not be delivered now. It is tried again, or never.
  [[nodiscard]] bool HoldForReader(Side from);
  [[nodiscard]] bool HoldInNetwork(Side from);
  void Retransmit(Side from);
  // The kernel of `side` gives the connection up without telling the other side.
  void GiveUp(Side side, StreamEnd end, const std::string& reason);
  void AnswerWithReset(Side from);
  [[nodiscard]] static Side Other(Side side) { return side == kDialler ? kAcceptor : kDialler; }
  [[nodiscard]] DrawActor ActorOf(Side side) const { return 2 * number_ + side; }

  World& world_;
  const StreamFaults& faults_;
  const std::uint64_t number_;
  std::array<End, 2> ends_;
  SimNetwork* network_ = nullptr;  // null: the dialler is a client
  bool broken_ = false;
  bool is_silent_ = false;
};

}  // namespace metasrv::io
