#pragma once

#include <cstdint>
#include <optional>

#include "common/ids.h"
#include "log.pb.h"
#include "sim/base/verdict.h"
#include "sim/model/issued_seqs.h"

namespace metasrv::sim {

inline constexpr Property kNoSeqReuse = {
    "a restored cluster issues no seq of the original",
    "A cluster that starts from a backup raises its seq before it issues one, above every seq of the original. So does "
    "one after a forced quorum, and one whose archive has shown it a rollback. If the original has itself raised its "
    "seq by a later clock, the restored one need only stay clear of that range.",
    "export-format.md §12.3"};

// Follows the seqs of one history, and compares them with those of the cluster whose backup it has started from.
class SeqReuse {
 public:
  // `verdict` must outlive this object.
  explicit SeqReuse(Verdict& verdict) : verdict_(verdict) {}

  // Records that the history starts from a backup of `original`, whose last entry has the term `imported`.
  void StartAfter(IssuedSeqs original, Term imported);
  // Takes the next applied command, which has moved the last seq from `before` to `after`.
  void OnApplied(const LogId& entry, const pb::Command& command, std::uint64_t before, std::uint64_t after);

  [[nodiscard]] const IssuedSeqs& issued() const { return issued_; }

 private:
  Verdict& verdict_;
  IssuedSeqs issued_;
  std::optional<IssuedSeqs> original_;
  Term imported_;
  bool has_raised_ = false;
};

}  // namespace metasrv::sim
