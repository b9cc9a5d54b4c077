#include "ctl/offline/streams/line_pipeline.h"

#include "common/result.h"
#include "ctl/offline/streams/knobs.h"

namespace metasrv::ctl {

// A very long line is not queued behind others, because the reader has checked only that one such line fits into
// memory.
LinePipeline::Status LinePipeline::Add(std::uint64_t number, std::string_view text) {
  batch_.push_back({number, parser_.Parse(text)});
  batch_bytes_ += sizeof(ParsedLine) + text.size();
  if (!batch_.back().line || text.size() > knobs.kept_line_bytes) return Drain();
  return batch_bytes_ < 4 * knobs.file_block_bytes ? Status() : Submit();
}

LinePipeline::Status LinePipeline::Drain() {
  RETURN_IF_ERROR(Submit());
  return queue_.Drain();
}

LinePipeline::Status LinePipeline::Submit() {
  batch_bytes_ = 0;
  std::vector<ParsedLine> lines = std::exchange(batch_, {});
  batch_.reserve(lines.size());
  return queue_.Add([this, lines = std::move(lines)]() mutable -> Status {
    for (ParsedLine& line : lines) RETURN_IF_ERROR(take_(std::move(line)));
    return {};
  });
}

}  // namespace metasrv::ctl
