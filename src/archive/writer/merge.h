#pragma once

#include <cstdint>

#include "archive/bucket.h"
#include "archive/writer/options.h"

namespace metasrv::archive {

// The result of one call of MergeSome.
struct MergeStep {
  LogIndex merged_end;  // the last index of the newest merged object; the hint for the next step
  std::uint64_t uploaded_bytes = 0;
  bool has_more = false;
};

// Performs one step towards having at most ArchiverOptions::merge_objects recent log objects. A step either deletes the
// recent objects that the newest merged object contains, after reading that object back, or merges the oldest recent
// objects. The newest recent object always stays. No entry is lost if a step is interrupted, or if another leader
// merges concurrently. `hint` is 0, or the `merged_end` of the previous step. Blocks.
[[nodiscard]] io::Result<MergeStep> MergeSome(const Bucket& bucket, const HistoryId& history, LogIndex hint,
                                              std::uint64_t tag, const ArchiverOptions& options);

}  // namespace metasrv::archive
