#include "sm/seq_raise.h"

#include <algorithm>
#include <string>

#include "sm/layout.h"
#include "sm/row_codec.h"

namespace metasrv::sm {
namespace {

// A stride is three years of the clock. It exceeds the age of a backup, and the lead of any stored seq over its clock.
constexpr std::uint64_t kStride = 100'000'000'000'000;
// A clock counts up to the year 2112, so that seqs stay far below 2^53, where JSON readers begin to round them.
constexpr std::uint64_t kClockMillisMax = (std::uint64_t{1} << 52U) / 1000;

}  // namespace

pb::Command SeqRaise(Seq used, WallMillis now) {
  const std::uint64_t micros = std::min(now.value(), kClockMillisMax) * 1000;
  const std::uint64_t lead = std::clamp(used.value(), micros, kRaisedSeqMax) - micros;
  pb::Command command;
  command.set_seq_floor(std::min(micros + (lead / kStride + 1) * kStride, kRaisedSeqMax));
  return command;
}

pb::Import RunSeqRaise(Overlay& state, const LogId& entry, std::uint64_t floor) {
  auto import = ParseRow<pb::Import>(state.GetRow(kImportRow).value_or(""));
  *import.mutable_seq_raise() = ToProto(entry);
  // A raise that came with the backup is the original's, and says nothing about the seqs that it has issued since.
  if (import.is_seq_raise_due() && entry.term > Term(import.term())) {
    import.set_is_seq_raise_due(false);
    import.set_first_seq(state.last_seq());
  }
  state.RaiseSeq(floor);
  state.PutRow(std::string(kImportRow), import.SerializeAsString());
  return import;
}

}  // namespace metasrv::sm
