#include <array>
#include <cstdlib>
#include <cstring>
#include <random>

#include "backup/replay.h"
#include "common/terminal_text.h"
#include "ctl/commands.h"
#include "ctl/offline/backup_file.h"
#include "ctl/offline/byte_stream.h"
#include "ctl/offline/progress.h"
#include "ctl/tenant_filter.h"
#include "io/files.h"

namespace metasrv::ctl {
namespace {

std::unexpected<std::string> NotKept(const std::string& name, const io::Error& error) {
  return std::unexpected("can not keep standard input in " + name + ": " +
                         (error.kind == io::ErrorKind::kNoSpace ? "is its disk full?" : std::strerror(error.code)));
}

// Copies everything from standard input to `file`.
CommandResult Keep(std::istream& in, io::File& file, const std::string& name) {
  std::array<char, 65536> piece{};
  for (std::uint64_t size = 0;;) {
    ASSIGN_OR_RETURN(const auto count, ReadSome(in, piece, "<stdin>"));
    if (count == 0) break;
    if (auto written = io::WriteAll(file, size, {piece.data(), count}); !written) return NotKept(name, written.error());
    size += count;
  }
  // A network file system may report a failed write only now.
  const auto synced = file.Sync();
  return synced ? CommandResult() : NotKept(name, synced.error());
}

// A backup that is read twice. What comes from standard input is kept in a file meanwhile, beside the output.
class TwiceReadable {
 public:
  static std::expected<TwiceReadable, std::string> Open(const FilterTenantCommand& command, const Terminal& terminal) {
    if (!command.input.empty()) return TwiceReadable(command.input, nullptr);
    const char* const temporary = std::getenv("TMPDIR");
    std::string name = command.output.empty()
                           ? std::string(temporary == nullptr ? "/tmp" : temporary) + "/filter-tenant"
                           : command.output;
    std::random_device random;
    name += ".input-" + std::to_string(random()) + std::to_string(random());
    const auto file =
        terminal.files.Open(name, {.write = true, .create = true, .exclusive = true, .permissions = 0600});
    if (!file) return NotKept(name, file.error());
    TwiceReadable kept(name, &terminal.files);
    RETURN_IF_ERROR(Keep(terminal.in, **file, name));
    return kept;
  }
  ~TwiceReadable() {
    if (remove_from_ != nullptr) static_cast<void>(remove_from_->Remove(name_));
  }
  TwiceReadable(TwiceReadable&& other) noexcept
      : name_(std::move(other.name_)), remove_from_(std::exchange(other.remove_from_, nullptr)) {}
  TwiceReadable& operator=(TwiceReadable&&) = delete;

  // Hands every line to `take(number, line)`, without its end.
  std::expected<void, std::string> Read(const Terminal& terminal, const auto& take) const {
    ASSIGN_OR_RETURN(auto lines, BackupReader::Open(terminal.files, name_, terminal.in, terminal.memory));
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

 private:
  TwiceReadable(std::string name, io::FileSystem* remove_from) : name_(std::move(name)), remove_from_(remove_from) {}

  std::string name_;
  io::FileSystem* remove_from_;  // null: the file is the user's
};

// A backup with the state to which its log leads.
class Replayed {
 public:
  std::expected<void, std::string> Load(const TwiceReadable& input, const Terminal& terminal) {
    RETURN_IF_ERROR(input.Read(terminal, [this](std::uint64_t, std::string_view line) -> CommandResult {
      if (line.empty()) return {};
      const auto added = replay_.Add(line);
      return added ? CommandResult() : std::unexpected(ToString(added.error()));
    }));
    const auto finished = replay_.Finish();
    return finished ? CommandResult() : std::unexpected(ToString(finished.error()));
  }

  // As TwiceReadable::Read.
  std::expected<void, std::string> Read(const Terminal&, const auto& take) const {
    backup::Exporter lines = replay_.Lines();
    std::string line;
    for (std::uint64_t number = 1; lines.Next(&line); ++number) RETURN_IF_ERROR(take(number, line));
    return {};
  }

 private:
  backup::Replay replay_;
};

CommandResult AddAll(const auto& input, TenantFilter& filter, const Terminal& terminal) {
  return input.Read(terminal, [&](std::uint64_t number, std::string_view line) { return filter.Add(number, line); });
}

CommandResult WriteKept(const auto& input, const TenantFilter& filter, const FilterTenantCommand& command,
                        const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto output, BackupWriter::Open(terminal.files, command.output, terminal.out));
  for (const std::string& header : filter.headers()) RETURN_IF_ERROR(output->Write(header));
  const auto copied = input.Read(terminal, [&](std::uint64_t number, std::string_view line) -> CommandResult {
    return filter.Keeps(number) ? output->Write(line) : CommandResult();
  });
  return copied ? output->Finish() : copied;
}

// Requires: `filter` has seen all of `input`.
CommandResult Cut(const auto& input, TenantFilter& filter, const FilterTenantCommand& command,
                  const Terminal& terminal) {
  filter.Finish();
  for (const std::string& note : filter.notes()) PrintOneLine(terminal.err, note);
  const std::vector<std::string>& problems = filter.problems();
  if (command.dry_run) {
    filter.PrintOverview(terminal.out);
    for (const std::string& problem : problems) PrintOneLine(terminal.err, "filter-tenant: problem: " + problem);
  }
  if (!problems.empty()) return std::unexpected(OnOneLine(terminal.err, problems.front()));
  if (!command.dry_run) RETURN_IF_ERROR(WriteKept(input, filter, command, terminal));
  terminal.err << filter.Summary() << std::endl;
  return {};
}

}  // namespace

CommandResult Execute(const FilterTenantCommand& command, const Terminal& terminal) {
  ASSIGN_OR_RETURN(const auto input, TwiceReadable::Open(command, terminal));
  const TenantFilterOptions options{command.tenant, command.unmarked, command.missing};
  TenantFilter filter(options);
  RETURN_IF_ERROR(AddAll(input, filter, terminal));
  if (!filter.IsStateBehind()) return Cut(input, filter, command, terminal);
  terminal.err << "filter-tenant: the log goes on behind the state; it is applied first, and line numbers are those of "
                  "the new state"
               << std::endl;
  Replayed replayed;
  RETURN_IF_ERROR(replayed.Load(input, terminal));
  TenantFilter complete(options);
  RETURN_IF_ERROR(AddAll(replayed, complete, terminal));
  return Cut(replayed, complete, command, terminal);
}

}  // namespace metasrv::ctl
