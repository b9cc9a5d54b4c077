#include "io/sim/sim_pipe.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/prng.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kChunkSize("stream.piece");
// Whether a connection breaks within a chunk, and at which byte.
constexpr DrawKind kCut("stream.cut");
constexpr DrawKind kCutAt("stream.cut_at");
// After sending its FIN, a side waits this long for the other side to close.
constexpr Duration kFinTimeout = Duration::Seconds(2);

}  // namespace

class SimStream final : public Stream {
 public:
  SimStream(std::shared_ptr<SimPipe> pipe, SimPipe::Side side) : pipe_(std::move(pipe)), side_(side) {}
  ~SimStream() override { pipe_->Drop(side_); }
  void Start(StreamHandler& handler) override { pipe_->ends_[side_].handler = &handler; }
  void WantSend() override { pipe_->WantSend(side_); }
  void Finish() override { pipe_->Finish(side_); }
  [[nodiscard]] const std::string& peer() const override { return pipe_->ends_[side_].peer; }

 private:
  const std::shared_ptr<SimPipe> pipe_;
  const SimPipe::Side side_;
};

SimPipe::SimPipe(World& world, const StreamFaults& faults, std::uint64_t number, Actor dialler, std::string to,
                 bool reads)
    : world_(world), faults_(faults), number_(number) {
  ends_[kDialler].owner = dialler;
  ends_[kDialler].peer = std::move(to);
  ends_[kDialler].reads = reads;
  ends_[kAcceptor].peer = "client-" + std::to_string(number) + ":1";
}

std::unique_ptr<Stream> SimPipe::MakeStream(Side side) { return std::make_unique<SimStream>(shared_from_this(), side); }

void SimPipe::Accept(Actor acceptor) {
  ends_[kAcceptor].owner = acceptor;
  ends_[kAcceptor].state = State::kOpen;
  SendSegment(kAcceptor, 0, [this] { Connected(); });
  if (ends_[kDialler].state == State::kClosed)
    SendSegment(kDialler, 0, [this] { Close(kAcceptor, StreamEnd::kClosed, "reset"); });
}

void SimPipe::Refuse() {
  SendSegment(kAcceptor, 0, [this] { Close(kDialler, StreamEnd::kNobody, "connection refused"); });
}

void SimPipe::Connected() {
  End& end = ends_[kDialler];
  if (end.state != State::kOpening) return;
  end.state = State::kOpen;
  end.handler->OnConnected();
  if (end.wants_to_send) SchedulePull(kDialler);
}

// --- Sending

void SimPipe::WantSend(Side side) {
  ends_[side].wants_to_send = true;
  SchedulePull(side);
}

void SimPipe::Finish(Side side) {
  End& end = ends_[side];
  if (end.state != State::kOpen) return;
  end.state = State::kFinishing;
  end.wants_to_send = false;
  SchedulePull(side);
}

void SimPipe::SchedulePull(Side side) {
  End& end = ends_[side];
  const bool may_send = end.state == State::kOpen || end.state == State::kFinishing;
  if (!may_send || end.is_pull_scheduled) return;
  end.is_pull_scheduled = true;
  world_.At(world_.now(), end.owner, EventKind::kTask, number_,
            [self = shared_from_this(), side] { self->PullOutput(side); });
}

void SimPipe::PullOutput(Side side) {
  End& end = ends_[side];
  end.is_pull_scheduled = false;
  if (end.state == State::kOpen && end.wants_to_send && end.in_flight_bytes < faults_.buffer_bytes) {
    end.wants_to_send = false;
    std::string bytes;
    end.handler->OnWritable(bytes);
    Send(side, bytes);
    if (end.wants_to_send && end.in_flight_bytes < faults_.buffer_bytes) SchedulePull(side);
  }
  if (end.state == State::kFinishing && !end.sent_fin) {
    end.sent_fin = true;
    SendFin(side);
  }
}

void SimPipe::Send(Side side, const std::string& bytes) {
  End& end = ends_[side];
  for (std::size_t at = 0; at < bytes.size();) {
    const std::uint64_t size =
        world_.draws().BetweenAt(kChunkSize, ActorOf(side), end.draws, 1, faults_.piece_bytes_max);
    std::string chunk = bytes.substr(at, size);
    if (at > 0) world_.CountSplit();
    at += chunk.size();
    end.in_flight_bytes += chunk.size();
    world_.Mix(Hash64(chunk));
    const std::uint64_t payload = chunk.size();
    if (is_silent_) end.in_flight_bytes -= payload;
    SendSegment(side, payload, [this, to = Other(side), chunk = std::move(chunk)] { OnChunkArrived(to, chunk); });
  }
}

void SimPipe::SendFin(Side side) {
  SendSegment(side, 0, [this, to = Other(side)] { OnFinArrived(to); });
  if (ends_[side].received_fin) return Close(side, StreamEnd::kClosed, "both sides ended the connection");
  world_.At(world_.now() + kFinTimeout, ends_[side].owner, EventKind::kTimer, number_,
            [self = shared_from_this(), side] { self->Close(side, StreamEnd::kClosed, "the connection was ended"); });
}

// --- Receiving

void SimPipe::OnChunkArrived(Side to, const std::string& chunk) {
  if (broken_ || !ends_[to].reads) return;
  End& from = ends_[Other(to)];
  from.in_flight_bytes -= chunk.size();
  if (from.wants_to_send) SchedulePull(Other(to));
  End& end = ends_[to];
  if (end.state != State::kOpen) return;
  const std::uint64_t number = end.draws++;
  if (!world_.draws().ChanceAt(kCut, ActorOf(to), number, faults_.cut_ppm)) return end.handler->OnReceived(chunk);
  const std::uint64_t kept = world_.draws().BetweenAt(kCutAt, ActorOf(to), number, 0, chunk.size() - 1);
  if (kept > 0) end.handler->OnReceived(std::string_view(chunk).substr(0, kept));
  Break();
}

void SimPipe::OnFinArrived(Side to) {
  End& end = ends_[to];
  if (broken_) return;
  if (end.state == State::kOpen && end.handler->OnReceivedEnd()) {
    end.received_fin = true;
    return;
  }
  Close(to, StreamEnd::kClosed, "the other side closed the connection");
}

void SimPipe::Break() {
  broken_ = true;
  for (const Side side : {kDialler, kAcceptor}) {
    SendSegment(Other(side), 0, [this, side] { Close(side, StreamEnd::kClosed, "the connection was reset"); });
  }
}

void SimPipe::Close(Side side, StreamEnd end, const std::string& reason) {
  if (ends_[side].state == State::kClosed) return;
  ends_[side].state = State::kClosed;
  if (!broken_)
    SendSegment(side, 0, [this, to = Other(side)] { Close(to, StreamEnd::kClosed, "the other side has gone"); });
  if (StreamHandler* const handler = std::exchange(ends_[side].handler, nullptr)) handler->OnClosed(end, reason);
}

void SimPipe::Drop(Side side) {
  ends_[side].handler = nullptr;
  Close(side, StreamEnd::kClosed, {});
}

}  // namespace metasrv::io
