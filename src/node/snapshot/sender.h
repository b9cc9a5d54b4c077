#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "consensus/send_window.h"
#include "node/background_budget.h"
#include "node/peers/peers.h"
#include "node/snapshot/pin.h"

namespace metasrv::node {

// Streams the whole state to peers that the log can no longer bring up to date (docs/decisions/0017). One transfer at a
// time; others wait for their turn, but not for a silent peer. The rows of a frozen state go out in chunks, within a
// SendWindow and at most at the configured rate. A chunk is sent again only when a probe has shown that it is lost. A
// peer that makes no progress for a while is given up, but its pin is kept, so that the next attempt goes on where this
// one ended. The pin is read on the background thread only.
class SnapshotSender {
 public:
  // A peer says that the rows are not what this node announced.
  using OnDoubted = std::function<void()>;

  SnapshotSender(Context& context, RaftDriver& driver, Peers& peers, OnDoubted on_doubted);

  // Ends in one SnapshotSent input, unless it is cancelled.
  void Start(const SendSnapshot& order);
  void Cancel(NodeId to);
  // `disk` is the one that the answer was given with.
  void OnAck(NodeId from, Incarnation disk, const pb::SnapshotAck& ack);
  // The state was replaced, perhaps because it was wrong: what is left of the old one is not sent any more.
  void Forget() { kept_.clear(); }
  // A pin keeps deleted records on the disk, so none is kept for a silent peer while the disk is short of space.
  void SetShortOfSpace(bool is_short);
  void Stop();

  // The log must not be purged beyond this while a peer will need what follows its snapshot.
  [[nodiscard]] std::optional<LogIndex> oldest_end() const;
  // The same for the peers that are taking their snapshot, or have just installed it.
  [[nodiscard]] std::optional<LogIndex> oldest_live_end() const;

  [[nodiscard]] const SnapshotFigures& figures() const { return figures_; }
  [[nodiscard]] std::optional<NodeId> peer() const { return transfer_ ? std::optional(transfer_->to) : std::nullopt; }

 private:
  enum class Stage : std::uint8_t {
    kOffering,  // waits to hear where the peer is
    kSkipping,  // the pin moves to where the peer is
    kSending,
    kRefused,  // nothing is sent any more; reported when the timer fires
  };
  // The number of a chunk, and the byte of it where a part begins.
  using Place = std::pair<std::uint64_t, std::uint64_t>;
  struct Transfer {
    std::uint64_t number = 0;
    NodeId to;
    Term term;
    Stage stage = Stage::kOffering;
    bool afresh = false;  // the peer is asked to forget what it has
    std::shared_ptr<SnapshotPin> pin;
    std::map<Place, MessageEncoder::Parts> window;  // encoded chunks, or parts of them, that are not acknowledged
    std::size_t window_bytes = 0;
    SendWindow limit{0};  // of `window_bytes`
    Place timed;          // the chunk whose round trip `limit` is timing
    // A probe's answer shows a loss only if no chunk was sent behind the probe. So the answers to probes that precede
    // the last progress or retransmission are skipped.
    std::size_t fresh_probes = 0;
    std::size_t stale_probes = 0;
    std::size_t cutting = 0;              // chunks that the background thread is asked for
    std::deque<pb::SnapshotChunk> ready;  // cut, and waiting for room in the window
    std::optional<std::uint64_t> chunks;  // how many there are, once the last one is cut
    Instant progress_at;
  };
  // Where a pin or a peer is: the next chunk, and the hash of all rows before it.
  struct Position {
    std::uint64_t next = 0;
    std::uint64_t hash = 0;
    bool at_end = false;
    friend bool operator==(const Position&, const Position&) = default;
  };
  // A pin whose transfer was interrupted, or the place that a peer was just brought to.
  struct Kept {
    std::shared_ptr<SnapshotPin> pin;  // null: only the log behind it is kept
    LogIndex end;
    Place sent_end;
    Instant until;
  };

  void StartNext();
  [[nodiscard]] bool IsHeard(NodeId peer) const;
  [[nodiscard]] std::deque<SendSnapshot>::const_iterator FirstHeard() const;
  // The transfer's peer is silent, and one that answers waits.
  [[nodiscard]] bool BlocksOthers() const;
  void Begin(const SendSnapshot& order);
  [[nodiscard]] std::shared_ptr<SnapshotPin> PinFor(NodeId to);
  void Offer();
  [[nodiscard]] bool IsAt(std::uint64_t number, Stage stage) const;
  void GoOnAt(Position peer);
  void Skip(Position peer, bool seek);
  void SendFrom(std::uint64_t next);
  void OfferAfresh(std::uint64_t had);
  void Fill();
  [[nodiscard]] bool HasRoom() const;
  void SendNext();
  void CutAhead();
  void OnCut(pb::SnapshotChunk chunk);
  void SendChunk(const Place& place, const MessageEncoder::Parts& bytes);
  [[nodiscard]] std::size_t WindowBytesMax() const;
  void Probe();
  void OnAckWithoutProgress();
  void RetireProbes();
  void Resend();
  void Watch();
  void OnTimer();
  void Acknowledge(const pb::SnapshotAck& ack);
  void End(bool delivered, Incarnation disk, std::optional<LogId> last);
  void Keep(Transfer transfer, bool delivered);
  void DropExpired();

  Context& context_;
  RaftDriver& driver_;
  Peers& peers_;
  PacedExecutor thread_;
  OnDoubted on_doubted_;
  std::deque<SendSnapshot> waiting_;
  std::optional<Transfer> transfer_;
  Place sent_end_;  // of the running transfer's pin: what is before was sent before
  std::map<NodeId, Kept> kept_;
  Timer watch_;
  Timer pace_;
  Timer expiry_;
  Instant may_send_at_;
  std::uint64_t last_transfer_;
  SnapshotFigures figures_;
  bool is_short_of_space_ = false;
};

}  // namespace metasrv::node
