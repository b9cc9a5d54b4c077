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

// One simulated connection: both of its ends, and the bytes in flight between them. The bytes arrive in order, in
// chunks of any size, and the connection may break at any byte.
//
// A connection between two machines crosses their SimNetwork as TCP does. Segments lost to a partition or a powered-off
// machine are retransmitted with exponential backoff, until the sender's kernel gives up. A kernel that has forgotten
// the connection answers with a reset.
class SimPipe final : public std::enable_shared_from_this<SimPipe> {
 public:
  enum Side : std::uint8_t { kDialler, kAcceptor };

  // `world` and `faults` must outlive the pipe. `number` is the connection's unique id, and `to` is the dialled
  // address. If `reads` is false, the dialler never reads what arrives.
  SimPipe(World& world, const StreamFaults& faults, std::uint64_t number, Actor dialler, std::string to, bool reads);

  // Connects the dialler's machine to the machine `acceptor` over `network`, which must outlive the pipe.
  // `on_syn_arrived` runs when the SYN arrives there. Called at most once, while is_opening().
  void Route(SimNetwork& network, NodeId acceptor, Closure on_syn_arrived);

  // Fails the dial before it reaches a listener. Called instead of Route.
  void FailDial(StreamEnd end, const std::string& reason) { AbortSilently(kDialler, end, reason); }

  // Returns the Stream of one side. Called once for each side.
  [[nodiscard]] std::unique_ptr<Stream> MakeStream(Side side);
  // Establishes the connection. The dialler is notified after a network delay.
  void Accept(Actor acceptor);
  // Refuses the connection.
  void Refuse();

  // Drops the bytes in flight, and sends each side a reset.
  void Break();
  // Simulates a proxy that acknowledges and drops everything from now on, so that neither kernel notices.
  void Silence() { is_silent_ = true; }

  [[nodiscard]] std::uint64_t number() const { return number_; }
  [[nodiscard]] bool is_opening() const { return ends_[kDialler].state == State::kOpening; }
  // Whether the dialler's end is established and not closing.
  [[nodiscard]] bool is_open() const { return ends_[kDialler].state == State::kOpen; }

 private:
  friend class SimStream;
  enum class State : std::uint8_t { kOpening, kOpen, kFinishing, kClosed };
  struct Segment {
    std::uint64_t bytes = 0;
    Closure on_arrival;
  };
  // The state of one end of the connection.
  struct End {
    Actor owner;
    std::string peer;
    StreamHandler* handler = nullptr;  // null before Stream::Start and after the end has closed
    State state = State::kOpening;
    bool reads = true;
    bool wants_to_send = false;
    bool is_pull_scheduled = false;
    bool sent_fin = false;
    bool received_fin = false;
    std::uint64_t in_flight_bytes = 0;  // sent bytes that the other side has not read
    Instant last_arrival;               // when the last segment that this end has sent is due
    std::uint64_t draws = 0;            // numbers this end's random draws

    std::deque<Segment> sent;  // segments that were sent and are not delivered yet
    std::size_t due = 0;       // how many segments at the front of `sent` have completed their delay
    bool is_waiting = false;   // the first segment is held up, and its delivery will be retried
    Instant read_at;           // when a slow client reads the next segment

    // The remaining fields apply only to connections between machines.
    NodeId machine;
    bool is_forgotten = false;  // this end's kernel has dropped the connection, and retransmits nothing
    int unacknowledged = 0;     // segments that arrived while the return link was cut
    Duration stalled_for;       // the sum of the first segment's retransmission timeouts so far
  };

  void WantSend(Side side);
  void Finish(Side side);
  // Closes the end whose Stream was destroyed, without calling its handler.
  void Drop(Side side);

  void SchedulePull(Side side);
  // Asks the handler of `side` for bytes if the send buffer has space, and sends the FIN after Finish.
  void PullOutput(Side side);
  void Send(Side side, const std::string& bytes);
  void SendFin(Side side);
  void Connected();
  void OnChunkArrived(Side to, const std::string& chunk);
  void OnFinArrived(Side to);
  void Close(Side side, StreamEnd end, const std::string& reason);
  // Runs `event` at the other side after a network delay, and after everything that `from` has sent before.
  void SendSegment(Side from, std::uint64_t payload, Closure event);
  [[nodiscard]] Duration DrawDelay(Side from, std::uint64_t bytes = 0);
  [[nodiscard]] Actor ReceiverOf(Side from) const;
  // Delivers the first segment that is due, unless it is held up.
  void Deliver(Side from);
  void DeliverAt(Side from, Instant when);
  // Both return true if the first segment cannot be delivered now. Its delivery is then retried later, or never.
  [[nodiscard]] bool HoldForReader(Side from);
  [[nodiscard]] bool HoldInNetwork(Side from);
  void Retransmit(Side from);
  // Makes the kernel of `side` drop the connection without notifying the other side.
  void AbortSilently(Side side, StreamEnd end, const std::string& reason);
  void AnswerWithReset(Side from);
  [[nodiscard]] static Side Other(Side side) { return side == kDialler ? kAcceptor : kDialler; }
  [[nodiscard]] DrawActor ActorOf(Side side) const { return 2 * number_ + side; }

  World& world_;
  const StreamFaults& faults_;
  const std::uint64_t number_;
  std::array<End, 2> ends_;
  SimNetwork* network_ = nullptr;  // null if the dialler is a client and not a machine
  bool broken_ = false;
  bool is_silent_ = false;
};

}  // namespace metasrv::io
