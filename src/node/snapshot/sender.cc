#include "node/snapshot/sender.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "node/knobs.h"

namespace metasrv::node {
namespace {

constexpr std::size_t kWindowBytesInChunks = 2;
constexpr int kProbeAfterHeartbeats = 2;
constexpr std::size_t kStaleProbesMax = 8;
constexpr int kSkipAtOnce = 4;
constexpr std::int64_t kMicrosPerSecond = 1'000'000;

}  // namespace

SnapshotSender::SnapshotSender(Context& context, RaftDriver& driver, Peers& peers, OnDoubted on_doubted)
    : context_(context),
      driver_(driver),
      peers_(peers),
      thread_(context, context.env.background, BackgroundBudget::Priority::kHigh),
      on_doubted_(std::move(on_doubted)),
      watch_(context.env.loop),
      pace_(context.env.loop),
      expiry_(context.env.loop),
      // Answers to an earlier incarnation must not be taken for answers to this one.
      last_transfer_(driver.NextRequestId().value()) {}

// --- the queue

void SnapshotSender::Start(const SendSnapshot& order) {
  waiting_.push_back(order);
  if (transfer_) {
    context_.Emit({TraceKind::kSnapshotSendQueued, order.to.value(), transfer_->to.value(), {}});
    if (BlocksOthers()) watch_.Set(context_.Now(), [this] { OnTimer(); });
    return;
  }
  StartNext();
}

void SnapshotSender::StartNext() {
  if (transfer_ || waiting_.empty()) return;
  const auto heard = FirstHeard();
  const auto next = heard == waiting_.end() ? waiting_.cbegin() : heard;
  const SendSnapshot order = *next;
  waiting_.erase(next);
  Begin(order);
}

bool SnapshotSender::IsHeard(NodeId peer) const {
  return Contains(peers_.HeardWithin(context_.options.raft.election_timeout_min), peer);
}

std::deque<SendSnapshot>::const_iterator SnapshotSender::FirstHeard() const {
  return std::ranges::find_if(waiting_, [this](const SendSnapshot& order) { return IsHeard(order.to); });
}

bool SnapshotSender::BlocksOthers() const { return !IsHeard(transfer_->to) && FirstHeard() != waiting_.end(); }

void SnapshotSender::Begin(const SendSnapshot& order) {
  Transfer& transfer = transfer_.emplace(Transfer{});
  transfer.number = ++last_transfer_;
  transfer.to = order.to;
  transfer.term = order.term;
  transfer.progress_at = context_.Now();
  transfer.pin = PinFor(order.to);
  const std::uint64_t last = transfer.pin ? transfer.pin->meta().last->index.value() : 0;
  context_.Emit({TraceKind::kSnapshotSendStarted, order.to.value(), last, {}});
  // An empty state brings nobody forward.
  if (!transfer.pin) transfer.stage = Stage::kRefused;
  if (transfer.pin) Offer();
  Watch();
}

// The pin of an earlier attempt, as long as the log goes on from there; else the present state.
std::shared_ptr<SnapshotPin> SnapshotSender::PinFor(NodeId to) {
  DropExpired();
  sent_end_ = {};
  if (auto node = kept_.extract(to)) {
    Kept& kept = node.mapped();
    if (kept.pin && driver_.raft().log().begin() <= kept.end) {
      sent_end_ = kept.sent_end;
      return std::move(kept.pin);
    }
  }
  auto meta = FromStored(driver_.machine().last_applied(), driver_.machine().last_membership());
  CHECK(meta.has_value());
  if (!meta->last) return nullptr;
  return std::make_shared<SnapshotPin>(std::move(*meta), driver_.machine().state_hash(),
                                       context_.env.state_store.NewSnapshot(), context_.options.snapshot_chunk_bytes);
}

void SnapshotSender::Cancel(NodeId to) {
  std::erase_if(waiting_, [to](const SendSnapshot& order) { return order.to == to; });
  if (!transfer_ || transfer_->to != to) return;
  watch_.Cancel();
  pace_.Cancel();
  Keep(*std::exchange(transfer_, std::nullopt), false);
  // Not from inside the step that cancels: it may cancel those that wait, too.
  watch_.Set(context_.Now(), [this] { StartNext(); });
}

void SnapshotSender::Stop() {
  waiting_.clear();
  transfer_.reset();
  kept_.clear();
  for (Timer* timer : {&watch_, &pace_, &expiry_}) timer->Cancel();
}

void SnapshotSender::End(bool delivered, Incarnation disk, std::optional<LogId> last) {
  const NodeId to = transfer_->to;
  watch_.Cancel();
  pace_.Cancel();
  Keep(*std::exchange(transfer_, std::nullopt), delivered);
  ++(delivered ? figures_.sent : figures_.send_failures);
  context_.Emit({TraceKind::kSnapshotSendEnded, to.value(), delivered ? 1U : 0U, {}});
  driver_.Feed(SnapshotSent{to, delivered, last, disk});
  StartNext();
}

// --- what stays behind

void SnapshotSender::Keep(Transfer transfer, bool delivered) {
  // What the peer does not want once it will not want again.
  if (!transfer.pin || transfer.stage == Stage::kRefused) return;
  DropExpired();
  Kept kept;
  kept.end = transfer.pin->meta().last->index.Next();
  // Delivered: the peer goes on from the log, if that is still there for a moment.
  kept.until = context_.Now() + (delivered ? context_.options.snapshot_stall : context_.options.snapshot_pin_keep);
  kept.sent_end = sent_end_;
  if (!delivered) kept.pin = std::move(transfer.pin);
  kept_.insert_or_assign(transfer.to, std::move(kept));
  if (kept_.size() > knobs.pins_max) {
    kept_.erase(std::min_element(kept_.begin(), kept_.end(),
                                 [](const auto& a, const auto& b) { return a.second.until < b.second.until; }));
  }
  DropExpired();
}

void SnapshotSender::SetShortOfSpace(bool is_short) {
  is_short_of_space_ = is_short;
  if (is_short) DropExpired();
}

void SnapshotSender::DropExpired() {
  std::erase_if(kept_, [this](const auto& entry) {
    const auto& [to, kept] = entry;
    return kept.until <= context_.Now() || (is_short_of_space_ && kept.pin && !IsHeard(to));
  });
  for (const auto& [to, kept] : kept_) expiry_.SetAtLatest(kept.until, [this] { DropExpired(); });
}

std::optional<LogIndex> SnapshotSender::oldest_end() const {
  std::optional<LogIndex> oldest;
  if (transfer_ && transfer_->pin) oldest = transfer_->pin->meta().last->index.Next();
  for (const auto& [to, kept] : kept_) {
    if (!oldest || kept.end < *oldest) oldest = kept.end;
  }
  return oldest;
}

std::optional<LogIndex> SnapshotSender::oldest_live_end() const {
  std::optional<LogIndex> oldest;
  if (transfer_ && (transfer_->stage == Stage::kSkipping || transfer_->stage == Stage::kSending)) {
    oldest = transfer_->pin->meta().last->index.Next();
  }
  for (const auto& [to, kept] : kept_) {
    if (!kept.pin && (!oldest || kept.end < *oldest)) oldest = kept.end;
  }
  return oldest;
}

// --- where to begin

void SnapshotSender::Offer() {
  Transfer& transfer = *transfer_;
  transfer.stage = Stage::kOffering;
  pb::SnapshotOffer offer;
  offer.set_term(transfer.term.value());
  offer.set_transfer(transfer.number);
  *offer.mutable_snapshot() = transfer.pin->id();
  offer.set_afresh(transfer.afresh);
  peers_.Send(transfer.to, offer);
}

// A result of the background thread counts only for the transfer and the stage that asked for it.
bool SnapshotSender::IsAt(std::uint64_t number, Stage stage) const {
  return transfer_ && transfer_->number == number && transfer_->stage == stage;
}

void SnapshotSender::GoOnAt(Position peer) {
  Transfer& transfer = *transfer_;
  transfer.stage = Stage::kSkipping;
  transfer.progress_at = context_.Now();
  transfer.window.clear();
  transfer.window_bytes = 0;
  transfer.limit = SendWindow(std::min(context_.options.raft.window_bytes_min, WindowBytesMax()));
  RetireProbes();
  transfer.cutting = 0;
  transfer.ready.clear();
  transfer.chunks.reset();
  Skip(peer, /*seek=*/true);
}

// The peer may have chunks that this pin never cut: another leader sent them, or this node before a restart.
void SnapshotSender::Skip(Position peer, bool seek) {
  const auto step = [pin = transfer_->pin, peer, seek] {
    if (seek && !pin->Seek(peer.next)) CHECK(pin->Seek(0));
    for (int i = 0; i < kSkipAtOnce && pin->next() < peer.next && !pin->at_end(); ++i) static_cast<void>(pin->Next());
    return Position{pin->next(), pin->hash(), pin->at_end()};
  };
  io::Offload(thread_, step, context_.lifetime.Guard([this, number = transfer_->number, peer](Position pin) {
    if (!IsAt(number, Stage::kSkipping)) return;
    transfer_->progress_at = context_.Now();
    if (pin == peer) return SendFrom(peer.next);
    if (pin.next < peer.next && !pin.at_end) return Skip(peer, /*seek=*/false);
    OfferAfresh(peer.next);
  }));
}

void SnapshotSender::SendFrom(std::uint64_t next) {
  if (next > 0) {
    context_.Emit({TraceKind::kSnapshotResumed, transfer_->to.value(), next, {}});
    ++figures_.resumed;
  }
  transfer_->stage = Stage::kSending;
  Fill();
}

// The peer has other rows: everything again.
void SnapshotSender::OfferAfresh(std::uint64_t had) {
  context_.Emit({TraceKind::kSnapshotRestarted, transfer_->to.value(), had, {}});
  transfer_->number = ++last_transfer_;
  transfer_->afresh = true;
  Offer();
}

// --- sending

void SnapshotSender::Fill() {
  if (transfer_->stage != Stage::kSending) return;
  while (!transfer_->ready.empty() && HasRoom()) {
    if (context_.Now() < may_send_at_) {
      pace_.Set(may_send_at_, [this] { Fill(); });
      break;
    }
    SendNext();
  }
  CutAhead();
}

std::size_t SnapshotSender::WindowBytesMax() const {
  return kWindowBytesInChunks * context_.options.snapshot_chunk_bytes;
}

bool SnapshotSender::HasRoom() const {
  return transfer_->window.size() < knobs.window_chunks && transfer_->window_bytes < transfer_->limit.bytes();
}

void SnapshotSender::SendNext() {
  Transfer& transfer = *transfer_;
  pb::SnapshotChunk chunk = std::move(transfer.ready.front());
  transfer.ready.pop_front();
  const Place place(chunk.number(), chunk.begin());
  if (transfer.window.empty()) transfer.progress_at = context_.Now();
  chunk.set_term(transfer.term.value());
  chunk.set_transfer(transfer.number);
  const auto& bytes = transfer.window[place] = peers_.encoder().EncodeInParts(transfer.to, std::move(chunk));
  transfer.window_bytes += bytes.size();
  SendChunk(place, bytes);
  // Only the chunk that fills the window waits behind all of it.
  if (transfer.limit.is_timing() || HasRoom()) return;
  transfer.limit.BeginRoundTrip(context_.Now());
  transfer.timed = place;
}

void SnapshotSender::CutAhead() {
  Transfer& transfer = *transfer_;
  // A chunk ends with the row that fills it, which may be larger than any message, so a large one goes in parts. A
  // narrowed window holds two parts.
  const std::size_t window = transfer.limit.bytes();
  const std::size_t bytes_max = window < WindowBytesMax() ? (window + 1) / 2 : window;
  for (; !transfer.chunks && transfer.cutting + transfer.ready.size() < knobs.ahead_chunks; ++transfer.cutting) {
    io::Offload(
        thread_,
        [pin = transfer.pin, bytes_max] { return pin->at_end() ? std::nullopt : std::optional(pin->Next(bytes_max)); },
        context_.lifetime.Guard([this, number = transfer.number](std::optional<pb::SnapshotChunk> chunk) {
          if (IsAt(number, Stage::kSending) && chunk) OnCut(*std::move(chunk));
        }));
  }
}

void SnapshotSender::OnCut(pb::SnapshotChunk chunk) {
  --transfer_->cutting;
  if (chunk.has_done()) transfer_->chunks = chunk.number() + 1;
  transfer_->ready.push_back(std::move(chunk));
  Fill();
}

void SnapshotSender::SendChunk(const Place& place, const MessageEncoder::Parts& bytes) {
  figures_.sent_bytes += bytes.size();
  if (place < sent_end_) figures_.resent_bytes += bytes.size();
  sent_end_ = std::max(sent_end_, Place(place.first, place.second + 1));
  if (const std::uint64_t rate = context_.options.snapshot_rate_bytes; rate > 0) {
    const auto micros = static_cast<std::int64_t>(bytes.size()) * kMicrosPerSecond / static_cast<std::int64_t>(rate);
    may_send_at_ = std::max(may_send_at_, context_.Now()) + Duration::Micros(micros);
  }
  peers_.SendEncoded(transfer_->to, bytes);
}

// On a narrow link, silence does not mean loss. The peer handles the probe behind the chunks that precede it, so an
// answer without progress does.
void SnapshotSender::Probe() {
  Transfer& transfer = *transfer_;
  if (transfer.stage == Stage::kOffering) return Offer();
  if (transfer.window.empty()) return;
  pb::SnapshotChunk probe;
  probe.set_term(transfer.term.value());
  probe.set_transfer(transfer.number);
  probe.set_number(UINT64_MAX);
  probe.set_crc(ChecksumOf(probe));
  ++transfer.fresh_probes;
  peers_.SendEncoded(transfer.to, peers_.encoder().EncodeInParts(transfer.to, std::move(probe)));
}

void SnapshotSender::OnAckWithoutProgress() {
  if (transfer_->stale_probes > 0) {
    --transfer_->stale_probes;
  } else if (transfer_->fresh_probes > 0) {
    --transfer_->fresh_probes;
    Resend();
  }
}

// A lost probe is never answered, and would delay the next retransmission by one probe interval. That bounds the count.
void SnapshotSender::RetireProbes() {
  transfer_->stale_probes = std::min(transfer_->stale_probes + transfer_->fresh_probes, kStaleProbesMax);
  transfer_->fresh_probes = 0;
}

// The receiver has dropped everything behind the first missing chunk.
void SnapshotSender::Resend() {
  if (context_.Now() < may_send_at_) return;
  RetireProbes();
  for (const auto& [place, bytes] : transfer_->window) SendChunk(place, bytes);
}

void SnapshotSender::Watch() {
  const Duration pause = context_.options.raft.heartbeat_interval * kProbeAfterHeartbeats;
  watch_.Set(context_.Now() + pause, [this] { OnTimer(); });
}

void SnapshotSender::OnTimer() {
  // Waiting for the own rate limit is not the peer's fault.
  const bool waits_for_peer = transfer_->stage != Stage::kSending || !transfer_->window.empty();
  const bool stalled = waits_for_peer && context_.Now() >= transfer_->progress_at + context_.options.snapshot_stall;
  if (transfer_->stage == Stage::kRefused || stalled || BlocksOthers()) return End(false, {}, std::nullopt);
  Watch();
  Probe();
}

void SnapshotSender::OnAck(NodeId from, Incarnation disk, const pb::SnapshotAck& ack) {
  const bool is_late = transfer_ && transfer_->number != ack.transfer();
  if (!transfer_ || transfer_->to != from || is_late || !transfer_->pin) return;
  if (ack.installed()) return End(true, disk, transfer_->pin->meta().last);
  if (transfer_->stage == Stage::kRefused) return;
  if (ack.refused()) {
    // Reported when the timer fires: a peer that keeps refusing must not be asked in a circle.
    transfer_->stage = Stage::kRefused;
    transfer_->window.clear();
    if (ack.damaged()) on_doubted_();
  } else if (ack.unknown()) {
    // It was restarted, or began something else. Ask it anew.
    pace_.Cancel();
    transfer_->number = ++last_transfer_;
    transfer_->afresh = false;
    Offer();
  } else if (transfer_->stage == Stage::kOffering) {
    Watch();
    GoOnAt({ack.next(), ack.rows_hash()});
  } else if (transfer_->stage == Stage::kSending) {
    Acknowledge(ack);
  }
}

void SnapshotSender::Acknowledge(const pb::SnapshotAck& ack) {
  Transfer& transfer = *transfer_;
  // The last chunk stays in the window, so that probes ask whether the peer has installed it all. Their answers count
  // as progress.
  auto acked = transfer.window.lower_bound({ack.next(), ack.part_end()});
  const bool at_end = transfer.chunks && transfer.ready.empty();
  if (at_end && acked == transfer.window.end()) --acked;
  const bool all_arrived = at_end && ack.next() == *transfer.chunks;
  if (acked == transfer.window.begin() && !all_arrived) return OnAckWithoutProgress();
  RetireProbes();
  if (transfer.limit.is_timing() && transfer.timed < Place(ack.next(), ack.part_end())) {
    transfer.limit.EndRoundTrip(context_.Now(), WindowBytesMax(), context_.options.raft);
  }
  for (auto chunk = transfer.window.begin(); chunk != acked; ++chunk) transfer.window_bytes -= chunk->second.size();
  transfer.window.erase(transfer.window.begin(), acked);
  transfer.progress_at = context_.Now();
  if (all_arrived) return;
  Watch();
  Fill();
}

}  // namespace metasrv::node
