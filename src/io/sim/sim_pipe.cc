#include "io/sim/sim_pipe.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "common/prng.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kPiece("stream.piece");
constexpr DrawKind kCut("stream.cut");
constexpr DrawKind kCutAt("stream.cut_at");
// Who was told the last word has so long to close.
constexpr Duration kPatience = Duration::Seconds(2);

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
  Tell(kAcceptor, 0, [this] { Connected(); });
  if (ends_[kDialler].state == State::kClosed)
    Tell(kDialler, 0, [this] { Close(kAcceptor, StreamEnd::kClosed, "reset"); });
}

void SimPipe::Refuse() {
  Tell(kAcceptor, 0, [this] { Close(kDialler, StreamEnd::kNobody, "connection refused"); });
}

void SimPipe::Connected() {
  End& end = ends_[kDialler];
  if (end.state != State::kOpening) return;
  end.state = State::kOpen;
  end.handler->OnConnected();
  if (end.wants_room) AskSoon(kDialler);
}

// --- Sending

void SimPipe::WantSend(Side side) {
  ends_[side].wants_room = true;
  AskSoon(side);
}

void SimPipe::Finish(Side side) {
  End& end = ends_[side];
  if (end.state != State::kOpen) return;
  end.state = State::kFinishing;
  end.wants_room = false;
  AskSoon(side);
}

void SimPipe::AskSoon(Side side) {
  End& end = ends_[side];
  const bool may_speak = end.state == State::kOpen || end.state == State::kFinishing;
  if (!may_speak || std::exchange(end.asks_soon, true)) return;
  world_.At(world_.now(), end.owner, EventKind::kTask, number_, [self = shared_from_this(), side] { self->Ask(side); });
}

void SimPipe::Ask(Side side) {
  End& end = ends_[side];
  end.asks_soon = false;
  if (end.state == State::kOpen && end.wants_room && end.on_way < faults_.buffer_bytes) {
    end.wants_room = false;
    std::string bytes;
    end.handler->OnRoom(bytes);
    Send(side, bytes);
    if (end.wants_room && end.on_way < faults_.buffer_bytes) AskSoon(side);
  }
  if (end.state == State::kFinishing && !std::exchange(end.said_last, true)) SayLast(side);
}

void SimPipe::Send(Side side, const std::string& bytes) {
  End& end = ends_[side];
  for (std::size_t at = 0; at < bytes.size();) {
    const std::uint64_t size = world_.draws().BetweenAt(kPiece, ActorOf(side), end.draws, 1, faults_.piece_bytes_max);
    std::string piece = bytes.substr(at, size);
    if (at > 0) world_.CountSplit();
    at += piece.size();
    end.on_way += piece.size();
    world_.Mix(Hash64(piece));
    const std::uint64_t payload = piece.size();
    if (is_silent_) end.on_way -= payload;
    Tell(side, payload, [this, to = Other(side), piece = std::move(piece)] { Arrive(to, piece); });
  }
}

void SimPipe::SayLast(Side side) {
  Tell(side, 0, [this, to = Other(side)] { ArriveLast(to); });
  if (ends_[side].heard_last) return Close(side, StreamEnd::kClosed, "both sides ended the connection");
  world_.At(world_.now() + kPatience, ends_[side].owner, EventKind::kTimer, number_,
            [self = shared_from_this(), side] { self->Close(side, StreamEnd::kClosed, "the connection was ended"); });
}

// --- Receiving

void SimPipe::Arrive(Side to, const std::string& piece) {
  if (broken_ || !ends_[to].reads) return;
  End& from = ends_[Other(to)];
  from.on_way -= piece.size();
  if (from.wants_room) AskSoon(Other(to));
  End& end = ends_[to];
  if (end.state != State::kOpen) return;
  const std::uint64_t number = end.draws++;
  if (!world_.draws().ChanceAt(kCut, ActorOf(to), number, faults_.cut_ppm)) return end.handler->OnReceived(piece);
  const std::uint64_t kept = world_.draws().BetweenAt(kCutAt, ActorOf(to), number, 0, piece.size() - 1);
  if (kept > 0) end.handler->OnReceived(std::string_view(piece).substr(0, kept));
  Break();
}

void SimPipe::ArriveLast(Side to) {
  End& end = ends_[to];
  if (broken_) return;
  if (end.state == State::kOpen && end.handler->OnReceivedEnd()) {
    end.heard_last = true;
    return;
  }
  Close(to, StreamEnd::kClosed, "the other side closed the connection");
}

void SimPipe::Break() {
  broken_ = true;
  for (const Side side : {kDialler, kAcceptor}) {
    Tell(Other(side), 0, [this, side] { Close(side, StreamEnd::kClosed, "the connection was reset"); });
  }
}

void SimPipe::Close(Side side, StreamEnd end, const std::string& reason) {
  if (std::exchange(ends_[side].state, State::kClosed) == State::kClosed) return;
  if (!broken_) Tell(side, 0, [this, to = Other(side)] { Close(to, StreamEnd::kClosed, "the other side has gone"); });
  if (StreamHandler* const handler = std::exchange(ends_[side].handler, nullptr)) handler->OnClosed(end, reason);
}

void SimPipe::Drop(Side side) {
  ends_[side].handler = nullptr;
  Close(side, StreamEnd::kClosed, {});
}

}  // namespace metasrv::io
