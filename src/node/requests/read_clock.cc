#include "node/requests/read_clock.h"

#include <algorithm>

#include "node/wire.h"
#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::node {
namespace {

// The loop's budget for one turn covers the scans of this many reads.
constexpr std::size_t kReadsPerTurn = 32;

}  // namespace

ReadClock::ReadClock(const RaftDriver& driver, PendingWrites& pending, sm::WorkLimit loop_work)
    : driver_(driver), pending_(pending), rows_per_read_(std::max<std::size_t>(loop_work.rows / kReadsPerTurn, 1)) {}

WallMillis ReadClock::Now(const sm::Reader& state) {
  const std::uint64_t now_ms = driver_.LogTime().value();
  position_ = std::clamp(position_, {std::min(FirstPendingTime(), now_ms), 0}, {now_ms, 0});
  if (position_.first < now_ms) Advance(state, now_ms);
  return WallMillis(position_.first);
}

std::uint64_t ReadClock::FirstPendingTime() const {
  const Log& log = driver_.raft().log();
  const LogIndex next = driver_.applied_end();
  if (next >= log.end()) return UINT64_MAX;
  const bool has_time = next >= log.cached_begin() && log.At(next).kind == EntryKind::kNormal;
  return std::max(has_time ? PeekTime(*log.At(next).payload).value_or(0) : 0, driver_.machine().log_time().value());
}

// Also stops where the scan would block or take long. The next read goes on from there.
void ReadClock::Advance(const sm::Reader& state, std::uint64_t now_ms) {
  const auto rows = state.TryScan(sm::ExpireRow(position_.first, position_.second), sm::ExpireRow(now_ms, 0));
  for (std::size_t count = 0; rows->Valid(); rows->Next(), ++count) {
    position_ = sm::TimeAndSeqOfExpireRow(rows->key());
    if (count == rows_per_read_ || MayBeRenewed(sm::ParseRow<pb::ExpireValue>(rows->value()).key())) return;
  }
  if (!rows->blocked()) position_ = {now_ms, 0};
}

bool ReadClock::MayBeRenewed(std::string_view key) {
  pending_.Extend();
  const auto has_key = [key](const auto& keys) { return keys->Contains(key); };
  return pending_.end() < driver_.raft().log().end() || std::ranges::any_of(pending_.keys(), has_key);
}

}  // namespace metasrv::node
