#pragma once

#include <cstdint>

#include "backup/archive/bucket.h"
#include "backup/writer/options.h"

namespace metasrv::archive {

struct MergeStep {
  LogIndex merged_end;  // the hint for the next step
  std::uint64_t uploaded_bytes = 0;
  bool has_more = false;
};

// One step towards at most ArchiverOptions::merge_objects recent log objects. It deletes those that the newest merged
// object holds, after reading that back; or else it merges the oldest ones. The newest object always stays. An
// interruption, and another leader that does the same, lose no entry. `hint`: 0, or from the previous step. Blocks.
[[nodiscard]] io::Result<MergeStep> MergeSome(const Bucket& bucket, const HistoryId& history, LogIndex hint,
                                              std::uint64_t tag, const ArchiverOptions& options);

}  // namespace metasrv::archive
