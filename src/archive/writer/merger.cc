#include "archive/writer/merger.h"

#include <utility>

#include "archive/writer/merge.h"

namespace metasrv::archive {

Merger::Merger(ArchiverContext& context) : context_(context), retries_(SlowRetries(context, "merging log objects")) {}

void Merger::Poll(const std::optional<HistoryId>& history) {
  if (history_ != history) {
    history_ = history;
    hint_ = LogIndex();
    has_more_ = true;
  }
  if (!history || is_busy_ || !retries_.may_try() || (!has_more_ && uploads_ < context_.options.merge_objects)) return;
  is_busy_ = true;
  uploads_ = 0;
  const auto merge = [id = *history, hint = hint_, tag = context_.random.Next(), options = context_.options](
                         const Bucket& bucket) { return MergeSome(bucket, id, hint, tag, options); };
  context_.Run(context_.env.full_thread, merge, [this, history](const io::Result<MergeStep>& step) {
    is_busy_ = false;
    retries_.Note(step);
    if (step) context_.uploaded_bytes += step->uploaded_bytes;
    if (history != history_) return;
    has_more_ = !step || step->has_more;
    if (step) hint_ = step->merged_end;
    Poll(history);
  });
}

}  // namespace metasrv::archive
