#include "ctl/offline/streams/part_pipeline.h"

#include <utility>

#include "ctl/offline/streams/knobs.h"
#include "ctl/offline/streams/write_queue.h"
#include "ctl/offline/terminal/progress.h"

namespace metasrv::ctl {

CommandResult FeedParts(const BackupReader& file, PartReader& parts, const Terminal& terminal,
                        const std::function<CommandResult(backup::Item&& item)>& take) {
  WriteQueue queue(terminal.workers, "take-parts");
  backup::LineParser parser;
  Progress progress(terminal);
  CommandResult taken;
  // After a refusal the file is still read to its end, because its checksum may show that corruption is the cause.
  while (true) {
    auto part = parts.Next();
    if (!part) return std::unexpected(file.name() + ": " + part.error());
    if (!*part) return taken ? queue.Drain() : taken;
    const bool is_large = (*part)->ByteSizeLong() > knobs.kept_line_bytes;
    backup::Item item = backup::ParsePart(**std::move(part), parser);
    progress.Advance([&file] { return file.share_read(); }, backup::LineCount(item));
    if (taken) taken = queue.Add([&take, item = std::move(item)]() mutable { return take(std::move(item)); });
    // The reader has checked only that one large part fits into memory.
    if (taken && is_large) taken = queue.Drain();
  }
}

}  // namespace metasrv::ctl
