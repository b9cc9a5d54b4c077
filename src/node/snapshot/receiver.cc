#include "node/snapshot/receiver.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "node/knobs.h"
#include "node/snapshot/pin.h"
#include "node/wire.h"

namespace metasrv::node {
namespace {

// What is staged becomes durable in steps of this share of it, so that a restart loses little of a small state and a
// large one is not flushed all the time.
constexpr std::uint64_t kFlushShare = 10;
constexpr std::uint64_t kFlushBytesMax = 64ULL << 20U;

std::optional<pb::SnapshotStaging> ParseStaging(const std::optional<std::string>& mark) {
  pb::SnapshotStaging staging;
  if (!mark || !staging.ParseFromString(*mark)) return std::nullopt;
  return staging;
}

}  // namespace

SnapshotReceiver::SnapshotReceiver(Context& context, RaftDriver& driver, Peers& peers, const Space& space)
    : context_(context), driver_(driver), peers_(peers), space_(space), forget_(context.env.loop) {
  if (!context_.env.state_store.Staged()) return;
  forget_.Set(context_.Now() + context_.options.snapshot_pin_keep, [this] { Forget(); });
}

bool SnapshotReceiver::IsCurrent(NodeId from, std::uint64_t term, std::uint64_t number) const {
  return transfer_ && transfer_->from == from && transfer_->term == Term(term) && transfer_->number == number;
}

// A wrong state is replaced by one of the same index or a later one.
bool SnapshotReceiver::TooOld(const LogId& last) const {
  return driver_.raft().quarantined() && last.index.Next() < driver_.applied_end();
}

// What is committed and durable here is in the log or in the state, which is as good as the snapshot.
bool SnapshotReceiver::Contains(const LogId& last) const {
  if (driver_.raft().quarantined()) return false;
  const RaftStatus status = driver_.raft().status();
  return status.commit_end > last.index && status.durable_end > last.index;
}

bool SnapshotReceiver::IsRefilling() const {
  if (!transfer_) return false;
  switch (transfer_->stage) {
    case Stage::kCollecting:
    case Stage::kInstalling: return !Contains(FromProto(transfer_->place.snapshot().last()));
    case Stage::kInstalled:
    case Stage::kUseless: return false;
  }
  return false;
}

void SnapshotReceiver::OnOffer(NodeId from, std::uint64_t instance_id, const pb::SnapshotOffer& offer) {
  // Consensus waits for a started installation; nothing may take its place. The sender will ask again.
  if (driver_.stopped() || driver_.installing()) return;
  // Transfer numbers ascend only within one process. A node whose volume was rolled back can lead the same term again.
  const bool same_sender = transfer_ && transfer_->from == from && transfer_->term == Term(offer.term()) &&
                           sender_instance_id_ == instance_id;
  if (same_sender && offer.transfer() == transfer_->number) return Ack();
  if (same_sender && offer.transfer() < transfer_->number) return;
  const LogId last = FromProto(offer.snapshot().last());
  const bool contained = Contains(last);
  if (Term(offer.term()) < driver_.view().term || TooOld(last) || contained) {
    pb::SnapshotAck ack;
    ack.set_term(driver_.view().term.value());
    ack.set_transfer(offer.transfer());
    ack.set_refused(!contained);
    ack.set_installed(contained);
    if (contained) *ack.mutable_last() = ToProto(last);
    return peers_.Send(from, ack);
  }
  sender_instance_id_ = instance_id;
  Open(from, offer);
  Ack();
}

void SnapshotReceiver::Open(NodeId from, const pb::SnapshotOffer& offer) {
  if (transfer_ && transfer_->stage == Stage::kCollecting) EmitEnd(false);
  transfer_.reset();  // what it collected stays staged
  context_.Emit({TraceKind::kSnapshotReceiveStarted, from.value(), offer.snapshot().last().index(), {}});
  sm::Store& store = context_.env.state_store;
  Transfer& transfer = transfer_.emplace(Transfer{});
  transfer.from = from;
  transfer.term = Term(offer.term());
  transfer.number = offer.transfer();
  auto staged = ParseStaging(store.Staged());
  const bool is_same = staged && SameId(staged->snapshot(), offer.snapshot());
  if (is_same && !offer.afresh()) {
    transfer.installer = store.ResumeInstaller();
    transfer.place = std::move(*staged);
    context_.Emit({TraceKind::kSnapshotReceiveResumed, from.value(), transfer.place.next(), {}});
  } else {
    transfer.installer = store.NewInstaller();
    *transfer.place.mutable_snapshot() = offer.snapshot();
  }
  transfer.assembler = std::make_shared<ChunkAssembler>(transfer.place);
}

void SnapshotReceiver::OnChunk(NodeId from, pb::SnapshotChunk chunk) {
  if (driver_.stopped() || space_.critical()) return;
  if (!IsCurrent(from, chunk.term(), chunk.transfer())) {
    pb::SnapshotAck ack;
    ack.set_term(driver_.view().term.value());
    ack.set_transfer(chunk.transfer());
    ack.set_unknown(true);
    return peers_.Send(from, ack);
  }
  if (transfer_->stage != Stage::kCollecting || chunk.number() < transfer_->place.next()) return Ack();
  if (unverified_bytes_ >= knobs.unverified_bytes_max) return;
  const std::size_t bytes = chunk.rows().size();
  const std::uint64_t number = chunk.number();
  unverified_bytes_ += bytes;
  const std::shared_ptr<ChunkAssembler> assembler = transfer_->assembler;
  io::Offload(
      context_.env.background,
      [assembler, chunk = std::move(chunk)]() mutable { return assembler->Take(std::move(chunk)); },
      context_.lifetime.Guard([this, assembler, bytes, number](ChunkAssembler::Result result) {
        unverified_bytes_ -= bytes;
        if (!driver_.stopped() && transfer_ && transfer_->assembler == assembler)
          OnAssembled(number, std::move(result));
      }));
}

void SnapshotReceiver::OnAssembled(std::uint64_t number, ChunkAssembler::Result result) {
  if (result.is_corrupt) return context_.Emit({TraceKind::kSnapshotChunkDamaged, transfer_->from.value(), number, {}});
  // The assembler has counted the chunk, so the transfer cannot go on without it. The next one resumes what is staged.
  if (transfer_->stage == Stage::kCollecting && space_.critical()) {
    EmitEnd(false);
    return transfer_.reset();
  }
  const std::uint64_t counted = std::exchange(transfer_->part_end, result.part_end);
  if (transfer_->stage == Stage::kCollecting) {
    // Each part counts when it arrives, because a whole chunk can take long on a narrow link.
    const std::uint64_t arrived =
        result.chunk ? result.chunk->place.bytes() - transfer_->place.bytes() : result.part_end;
    received_bytes_ += arrived - std::min(arrived, counted);
    if (result.chunk) Collect(*std::move(result.chunk));
  }
  if (!driver_.stopped()) Ack();
}

void SnapshotReceiver::Collect(ChunkAssembler::Chunk chunk) {
  const std::uint64_t bytes = chunk.place.bytes() - transfer_->place.bytes();
  unwritten_bytes_ += bytes;
  transfer_->place = std::move(chunk.place);
  // The last chunk is not staged: a resumed transfer needs at least one chunk, to learn what the whole is.
  transfer_->installer->Add(std::move(chunk.rows), chunk.done ? std::string() : transfer_->place.SerializeAsString(),
                            context_.lifetime.Guard([this, bytes](bool ok) { OnWritten(bytes, ok); }));
  // Not before the sender would give up: a background thread at either end may be busy for a while.
  const Duration keep = std::max(context_.options.snapshot_pin_keep, context_.options.snapshot_stall);
  forget_.Set(context_.Now() + keep, [this] { Forget(); });
  if (chunk.done) return Complete(*chunk.done);
  FlushNowAndThen(bytes);
}

void SnapshotReceiver::OnWritten(std::uint64_t bytes, bool ok) {
  if (!ok) return driver_.Fail({ExitReason::kStateFailed, "state store: writing a snapshot failed"});
  unwritten_bytes_ -= bytes;
  if (owes_ack_ && !driver_.stopped()) Ack();
}

void SnapshotReceiver::FlushNowAndThen(std::uint64_t bytes) {
  transfer_->unflushed_bytes += bytes;
  const std::uint64_t enough = std::clamp<std::uint64_t>(transfer_->place.bytes() / kFlushShare,
                                                         2 * context_.options.snapshot_chunk_bytes, kFlushBytesMax);
  if (flushing_ || transfer_->unflushed_bytes < enough) return;
  flushing_ = true;
  transfer_->unflushed_bytes = 0;
  transfer_->installer->Flush(context_.lifetime.Guard([this](bool ok) {
    flushing_ = false;
    if (!ok) driver_.Fail({ExitReason::kStateFailed, "state store: a flush failed"});
  }));
}

bool SnapshotReceiver::IsWhole(const pb::SnapshotDone& done, const std::optional<SnapshotMeta>& meta) const {
  if (!meta || !meta->last) return false;
  const pb::SnapshotStaging& place = transfer_->place;
  return *meta->last == FromProto(place.snapshot().last()) && done.rows_hash() == place.rows_hash() &&
         place.state_hash() == place.snapshot().state_hash();
}

void SnapshotReceiver::Complete(const pb::SnapshotDone& done) {
  auto meta = FromStored(done.has_last() ? std::optional(FromProto(done.last())) : std::nullopt, done.membership());
  if (!IsWhole(done, meta)) {
    context_.Warn("snapshot from node " + std::to_string(transfer_->from.value()) + " is corrupt");
    context_.Emit({TraceKind::kSnapshotDamaged, transfer_->from.value(), transfer_->place.next(), {}});
    transfer_->damaged = true;
    return Discard(Stage::kUseless);
  }
  transfer_->meta = std::move(*meta);
  driver_.Feed(SnapshotReceived{transfer_->from, transfer_->term, transfer_->meta});
  if (driver_.stopped() || transfer_->stage != Stage::kCollecting) return;
  // Consensus does not want it: the log may contain all of it, which is as good once it is durable.
  Discard(Contains(*transfer_->meta.last) ? Stage::kInstalled : Stage::kUseless);
}

void SnapshotReceiver::EmitEnd(bool arrived) const {
  context_.Emit({TraceKind::kSnapshotReceiveEnded, transfer_->from.value(), arrived ? 1U : 0U, {}});
}

void SnapshotReceiver::Discard(Stage stage) {
  EmitEnd(stage == Stage::kInstalled);
  transfer_->stage = stage;
  transfer_->installer.reset();
  Forget();
}

void SnapshotReceiver::Install(const SnapshotMeta& meta) {
  CHECK(transfer_ && transfer_->stage == Stage::kCollecting);
  CHECK(transfer_->meta == meta);
  transfer_->stage = Stage::kInstalling;
  forget_.Cancel();
  transfer_->installer->Commit(context_.lifetime.Guard([this](bool ok) { OnCommitted(ok); }));
}

void SnapshotReceiver::OnCommitted(bool ok) {
  if (!ok) return driver_.Fail({ExitReason::kStateFailed, "state store: installing a snapshot failed"});
  if (driver_.stopped()) return;
  driver_.machine().Reload();
  // The installer is kept: this may run inside its Commit.
  transfer_->stage = Stage::kInstalled;
  EmitEnd(true);
  driver_.FinishInstall(SnapshotMeta(transfer_->meta));
  if (!driver_.stopped()) Ack();
}

// Nobody has gone on with what is staged for a long time, or nobody ever will.
void SnapshotReceiver::Forget() {
  if (driver_.stopped() || driver_.installing()) return;
  if (transfer_ && transfer_->stage == Stage::kCollecting) {
    EmitEnd(false);
    transfer_.reset();
  }
  if (context_.env.state_store.Staged()) static_cast<void>(context_.env.state_store.NewInstaller());
}

void SnapshotReceiver::Ack() {
  owes_ack_ = transfer_ && transfer_->stage == Stage::kCollecting &&
              unwritten_bytes_ > knobs.unwritten_chunks_max * context_.options.snapshot_chunk_bytes;
  if (!transfer_ || owes_ack_) return;
  pb::SnapshotAck ack;
  ack.set_term(transfer_->term.value());
  ack.set_transfer(transfer_->number);
  ack.set_next(transfer_->place.next());
  ack.set_part_end(transfer_->part_end);
  ack.set_rows_hash(transfer_->place.rows_hash());
  ack.set_installed(transfer_->stage == Stage::kInstalled);
  ack.set_refused(transfer_->stage == Stage::kUseless);
  ack.set_damaged(transfer_->damaged);
  if (ack.installed()) *ack.mutable_last() = ToProto(*transfer_->meta.last);
  peers_.Send(transfer_->from, ack);
}

}  // namespace metasrv::node
