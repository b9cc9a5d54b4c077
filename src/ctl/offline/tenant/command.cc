#include "ctl/offline/tenant/command.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <ranges>

#include "archive/full_upload.h"
#include "common/escape.h"
#include "common/result.h"
#include "common/terminal_text.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/streams/backup_file.h"
#include "ctl/offline/streams/backup_writer.h"
#include "ctl/offline/streams/byte_stream.h"
#include "ctl/offline/terminal/progress.h"
#include "io/files.h"

namespace metasrv::ctl {
namespace {

std::unexpected<std::string> SpoolError(const std::string& name, const io::Error& error) {
  return std::unexpected("can not keep standard input in " + name + ": " +
                         (error.kind == io::ErrorKind::kNoSpace ? "is its disk full?" : std::strerror(error.code)));
}

// A ReadLines function passes every line of a backup to `take`, without the line ending. It can be called repeatedly.
using TakeLine = std::function<CommandResult(std::uint64_t number, std::string_view line)>;
using ReadLines = std::function<CommandResult(const TakeLine& take)>;

// Copies everything from standard input to `file`.
CommandResult SpoolInput(std::istream& in, io::File& file, const std::string& name) {
  std::array<char, 65536> chunk{};
  for (std::uint64_t size = 0;;) {
    ASSIGN_OR_RETURN(const auto count, ReadSome(in, chunk, "<stdin>"));
    if (count == 0) break;
    if (auto written = io::WriteAll(file, size, {chunk.data(), count}); !written)
      return SpoolError(name, written.error());
    size += count;
  }
  // A network file system may report a failed write only at the fsync.
  const auto synced = file.Sync();
  return synced ? CommandResult() : SpoolError(name, synced.error());
}

CommandResult ReadFileLines(const std::string& path, const Terminal& terminal, const TakeLine& take) {
  ASSIGN_OR_RETURN(auto lines, BackupReader::Open(terminal.files, path, terminal.in, terminal.memory));
  Progress progress(terminal);
  for (std::uint64_t number = 1;; ++number) {
    ASSIGN_OR_RETURN(const auto line, lines->NextLine());
    if (!line) return {};
    std::string_view text = *line;
    if (text.ends_with('\r')) text.remove_suffix(1);
    RETURN_IF_ERROR(take(number, text));
    progress.Advance([&] { return lines->share_read(); });
  }
}

CommandResult ReadStateLines(const restore::TempState& state, const Terminal& terminal, const TakeLine& take) {
  Progress progress(terminal);
  for (const std::string& line : backup::ExportLines(archive::BackupOfState(state.Snapshot()))) {
    progress.Advance(
        [&] { return std::optional(static_cast<double>(progress.lines()) / static_cast<double>(state.rows() + 1)); });
    RETURN_IF_ERROR(take(progress.lines(), line));
  }
  return {};
}

// One run of `filter-tenant` over a backup. It reads the backup twice: to mark the records, and to write the kept
// lines.
class FilterRun {
 public:
  FilterRun(const FilterTenantCommand& command, const Timeline::Context& context, ReadLines read)
      : command_(command),
        terminal_(context.terminal),
        read_(std::move(read)),
        table_(
            [&context] {
              return restore::TempState::Create(context.backends.scratch, context.TempDir(),
                                                WarningsTo(context.terminal));
            },
            2 * context.backends.scratch.table_bytes),
        filter_({command.tenant, command.unmarked, command.missing}, table_) {}

  CommandResult Read() {
    LinePipeline pipeline(terminal_.workers, [this](ParsedLine&& line) {
      const CommandResult added = filter_.Add(std::move(line));
      return added ? CheckTable() : added;
    });
    const CommandResult read = read_([&pipeline](std::uint64_t number, std::string_view line) {
      return line.empty() ? CommandResult() : pipeline.Add(number, line);
    });
    RETURN_IF_ERROR(pipeline.Drain());
    return read;
  }

  [[nodiscard]] const TenantFilter& filter() const { return filter_; }

  // Reports the result and writes the kept lines. Requires: Read() has succeeded.
  CommandResult Finish(std::uint64_t log_lines) {
    std::ostream& err = terminal_.err;
    {
      Progress progress(terminal_, "Following references: ", "steps");
      filter_.Finish([&progress] { progress.Advance([] { return std::nullopt; }); });
    }
    RETURN_IF_ERROR(CheckTable());
    filter_.notes().ForEach([&](std::uint64_t, std::string_view note) { PrintOneLine(err, std::string(note)); });
    if (command_.dry_run) {
      filter_.PrintOverview(terminal_.out, command_.json);
      RETURN_IF_ERROR(CheckTable());
      filter_.problems().ForEach([&](std::uint64_t, std::string_view problem) {
        PrintOneLine(err, "filter-tenant: problem: " + std::string(problem));
      });
    }
    if (filter_.problems().size() > 0) return std::unexpected(Printable(filter_.problems().At(0)));
    if (!command_.dry_run) RETURN_IF_ERROR(WriteKept());
    err << filter_.Summary(log_lines) << std::endl;
    return {};
  }

 private:
  [[nodiscard]] CommandResult CheckTable() const {
    const auto& failure = table_.failure();
    return failure ? std::unexpected(Explain(*failure)) : CommandResult();
  }

  [[nodiscard]] CommandResult WriteKept() const {
    ASSIGN_OR_RETURN(auto output, BackupWriter::Open(terminal_, command_.output));
    // Header lines come first in the output. If the input has one behind a kept line, they need a pass of their own.
    const auto is_header = [this](std::uint64_t number) {
      return std::ranges::binary_search(filter_.headers(), number);
    };
    const auto before_last_header =
        std::views::iota(std::uint64_t{0}, filter_.headers().empty() ? 0 : filter_.headers().back());
    const bool has_late_header =
        std::ranges::any_of(before_last_header, [this](auto number) { return filter_.Keeps(number); });
    if (has_late_header) {
      RETURN_IF_ERROR(read_([&](std::uint64_t number, std::string_view line) {
        return is_header(number) ? output->Write(line) : CommandResult();
      }));
    }
    RETURN_IF_ERROR(read_([&](std::uint64_t number, std::string_view line) {
      return filter_.Keeps(number) || (!has_late_header && is_header(number)) ? output->Write(line) : CommandResult();
    }));
    return output->Finish();
  }

  const FilterTenantCommand& command_;
  const Terminal& terminal_;
  const ReadLines read_;
  SpillTable table_;
  TenantFilter filter_;
};

CommandResult FilterState(const FilterTenantCommand& command, const Timeline::Context& context,
                          const restore::TempState& state, std::uint64_t log_lines) {
  FilterRun run(command, context, [&](const TakeLine& take) { return ReadStateLines(state, context.terminal, take); });
  RETURN_IF_ERROR(run.Read());
  return run.Finish(log_lines);
}

CommandResult FilterFile(const FilterTenantCommand& command, const Timeline::Context& context,
                         const std::string& path) {
  const Terminal& terminal = context.terminal;
  std::uint64_t log_lines = 0;
  {
    FilterRun run(command, context, [&](const TakeLine& take) { return ReadFileLines(path, terminal, take); });
    RETURN_IF_ERROR(run.Read());
    log_lines = run.filter().log_lines();
    if (!run.filter().IsStateBehind()) return run.Finish(log_lines);
  }
  terminal.err << "filter-tenant: the log goes on behind the state; it is applied first, and line numbers are those of "
                  "the new state"
               << std::endl;
  const SourceOptions file{.url = path, .kind = SourceOptions::Kind::kFile, .skips_blank_lines = true};
  ASSIGN_OR_RETURN(const auto timeline, Timeline::Open({file, context.backends, terminal, context.TempDir()}));
  const Point end{.flag = "--input"};
  RETURN_IF_ERROR(timeline->Select(end));
  ASSIGN_OR_RETURN(const auto past, timeline->StateAt(end));
  return FilterState(command, context, *past.state, log_lines);
}

CommandResult FilterStandardInput(const FilterTenantCommand& command, const Timeline::Context& context) {
  const Terminal& terminal = context.terminal;
  const auto directory =
      restore::TempDirectory::Create(context.backends.scratch, context.TempDir(), WarningsTo(terminal));
  if (!directory) return SpoolError(context.TempDir(), directory.error());
  const std::string path = (*directory)->path() + "/input";
  const auto file =
      (*directory)->files().Open(path, {.write = true, .create = true, .exclusive = true, .permissions = 0600});
  if (!file) return SpoolError(path, file.error());
  RETURN_IF_ERROR(SpoolInput(terminal.in, **file, path));
  return FilterFile(command, context, path);
}

}  // namespace

CommandResult Execute(const FilterTenantCommand& command, const Backends& backends, const Terminal& terminal) {
  const Timeline::Context context{command.from, backends, terminal, TempDirBeside(command.output, terminal)};
  if (command.from.url.empty()) {
    return command.input.empty() ? FilterStandardInput(command, context) : FilterFile(command, context, command.input);
  }
  ASSIGN_OR_RETURN(const auto selected, SelectedPoint::Open(context));
  terminal.err << selected.preamble;
  ASSIGN_OR_RETURN(const auto state, selected.Replay());
  return FilterState(command, context, *state, 0);
}

}  // namespace metasrv::ctl
