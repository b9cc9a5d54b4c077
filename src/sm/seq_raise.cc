#include "sm/seq_raise.h"

#include <algorithm>
#include <string>

#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

constexpr std::uint64_t kMargin = 1'000'000'000'000;
// A clock counts up to the year 2112, so that seqs stay far below 2^53, where JSON readers begin to round them.
constexpr std::uint64_t kClockMillisMax = (std::uint64_t{1} << 52U) / 1000;

}  // namespace

pb::Command SeqRaise(Seq last_seq, WallMillis now) {
  const std::uint64_t millis = std::min(now.value(), kClockMillisMax);
  const std::uint64_t seq = std::min(last_seq.value(), kRaisedSeqMax);
  const bool is_clock_ahead = millis * 1000 > std::max(seq, kMargin);
  pb::Command command;
  command.set_seq_floor(is_clock_ahead ? millis * 1000 : std::min(seq + kMargin + millis, kRaisedSeqMax));
  return command;
}

pb::Import RunSeqRaise(Overlay& state, const LogId& entry, std::uint64_t floor) {
  state.RaiseSeq(floor);
  auto import = ParseRow<pb::Import>(state.GetRow(kImportRow).value_or(""));
  *import.mutable_seq_raise() = ToProto(entry);
  // A raise that came with the backup is the original's, and says nothing about the seqs that it has issued since.
  if (entry.term > Term(import.term())) import.set_is_seq_raise_due(false);
  state.PutRow(std::string(kImportRow), import.SerializeAsString());
  return import;
}

}  // namespace metasrv::sm
