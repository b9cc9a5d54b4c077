#include <utility>

#include "backup/import/verify.h"
#include "common/escape.h"
#include "common/result.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/saved_log.h"
#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/streams/line_pipeline.h"
#include "ctl/offline/streams/part_pipeline.h"
#include "ctl/offline/terminal/progress.h"
#include "restore/state_sink.h"

namespace metasrv::ctl {

namespace {

// Loads the state of a backup file, and records the index range of its log without storing the entries.
class LogRangeSink final : public restore::StateSink {
 public:
  using StateSink::StateSink;

  std::expected<void, std::string> WriteLog(io::LogBatch batch) override {
    if (batch.reset_to) begin_ = end_ = batch.reset_to->index.Next();
    if (!batch.append.empty()) {
      if (begin_ == end_) begin_ = batch.append.front().id.index;
      end_ = batch.append.back().id.index.Next();
    }
    if (batch.purge_to) begin_ = batch.purge_to->index.Next();
    return {};
  }

  [[nodiscard]] LogIndex begin() const { return begin_; }
  [[nodiscard]] LogIndex end() const { return end_; }

 private:
  LogIndex begin_;
  LogIndex end_;
};

class SavedFile final : public SavedLog {
 public:
  explicit SavedFile(const Timeline::Context& context) : source_(context.source), terminal_(context.terminal) {}

  std::expected<Extent, std::string> Load(restore::TempState& state) override {
    RETURN_IF_ERROR(Rewind());
    LogRangeSink sink(&state.scratch());
    backup::Verifier verifier(sink);
    const auto refused = [&](const std::string& error) {
      return std::unexpected(sink.has_failed() ? Explain(state.failure())
                                               : "'" + source_.url + "': " + Printable(error));
    };
    RETURN_IF_ERROR(Feed([&](backup::Item&& item) -> CommandResult {
      const auto added = verifier.AddItem(std::move(item));
      return added ? CommandResult() : refused(ToString(added.error()));
    }));
    const auto verified = verifier.Finish();
    if (!verified) return refused(ToString(verified.error()));
    const backup::ImportReport& report = verified->import;
    if (!report.lost.empty()) return refused(report.lost);
    const LogIndex state_end = report.last_applied ? report.last_applied->index.Next() : sink.begin();
    return Extent{sink.begin(),
                  sink.end(),
                  state_end,
                  report.state_hash,
                  ClusterId(),
                  verifier.summary().TruncationEvidence(),
                  verified->findings.empty() ? "" : Printable(verified->findings.front().text)};
  }

  // Reads the file again from its start, because an export has the log entries before the state.
  std::expected<restore::EntryReader, std::string> Entries(const Extent& extent) override {
    RETURN_IF_ERROR(Rewind());
    return [this, next = extent.log_begin, end = extent.log_end]() mutable -> io::Result<std::optional<Entry>> {
      while (next < end) {
        const auto text = NextLine();
        if (!text) return std::unexpected(io::Error{io::ErrorKind::kIo, text.error()});
        auto line = parser_.Parse(text->value_or(""));
        if (!line)
          return std::unexpected(io::Error{io::ErrorKind::kIo, "'" + source_.url + "' has changed while it was read"});
        auto* const found = std::get_if<backup::EntryLine>(&line->record);
        if (found == nullptr || found->entry.id.index != next) continue;
        next = next.Next();
        return std::move(found->entry);
      }
      return std::nullopt;
    };
  }

 private:
  CommandResult Rewind() {
    ASSIGN_OR_RETURN(lines_, BackupReader::Open(terminal_.files, source_.url, terminal_.in, terminal_.memory));
    return {};
  }

  CommandResult Feed(const std::function<CommandResult(backup::Item&& item)>& take) {
    ASSIGN_OR_RETURN(PartReader* const parts, lines_->Parts());
    if (parts != nullptr) return FeedParts(*lines_, *parts, terminal_, take);
    LinePipeline pipeline(terminal_.workers, [&take](ParsedLine&& parsed) { return take(std::move(parsed.line)); });
    for (Progress progress(terminal_);; progress.Advance([this] { return lines_->share_read(); })) {
      ASSIGN_OR_RETURN(const auto line, NextLine());
      if (!line) return pipeline.Drain();
      RETURN_IF_ERROR(pipeline.Add(progress.lines() + 1, *line));
    }
  }

  std::expected<std::optional<std::string_view>, std::string> NextLine() {
    if (!source_.skips_blank_lines) return lines_->Next();
    auto line = lines_->NextLine();
    while (line && *line && (*line == "" || *line == "\r")) line = lines_->NextLine();
    return line;
  }

  const SourceOptions& source_;
  const Terminal& terminal_;
  std::unique_ptr<BackupReader> lines_;
  backup::LineParser parser_;
};

}  // namespace

std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedFile(const Timeline::Context& context) {
  const std::string& path = context.source.url;
  const auto info = context.terminal.files.Stat(path, io::Links::kFollow);
  if (info && info->kind != io::FileKind::kFile && info->kind != io::FileKind::kAbsent) {
    return std::unexpected("--db '" + path + "' must be a regular file, because it is read several times");
  }
  return std::make_unique<SavedFile>(context);
}

}  // namespace metasrv::ctl
