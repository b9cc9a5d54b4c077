#include "sim/checkers/tools/tool_check.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <utility>

#include "backup/format/parse.h"
#include "common/check.h"
#include "ctl/offline/backup_commands/export_target.h"
#include "ctl/offline/streams/backup_file.h"
#include "io/files.h"
#include "sim/checkers/backups/import_check.h"
#include "sim/checkers/tools/restore_check.h"
#include "sim/checkers/tools/saved_backups.h"
#include "sim/checkers/tools/takeover_check.h"
#include "sm/mem_store.h"
#include "sm/read.h"

namespace metasrv::sim {
namespace {

using BackupLines = std::vector<std::string>;
// The content of each data directory, by its path.
using DirectoryImages = std::map<std::string, DiskImage>;

constexpr const char* kBackupsDir = "/backups";
// A fault hits one of this many first file system calls of an export, or of the import into one directory.
constexpr std::uint64_t kExportCallsMax = 16;
constexpr std::uint64_t kDirectoryCallsMax = 150;
constexpr std::size_t kBackupFileBytesMax = std::size_t{1} << 30U;
constexpr std::uint64_t kSeqBumpMax = 1'000'000;

// Returns the data directory of a restored member. Member 1 reuses the directory of the machine's earlier node.
std::string DirectoryOf(NodeId member) {
  return member == NodeId(1) ? kRaftDir : "/data/new" + std::to_string(member.value());
}

// A random sequence of export, import and restore commands on one backup, each with a check of its result.
class ToolSession {
 public:
  ToolSession(const BackupLines& lines, ToolMachine& machine, Verdict& verdict, Probes& probes)
      : lines_(lines), machine_(machine), verdict_(verdict), probes_(probes) {
    CHECK(io::CreateDirectories(files_, kBackupsDir).has_value());
    if (OneIn(2)) return;
    DiskImage earlier;
    earlier.log.node_id = NodeId(99);
    CHECK(ImportImage(machine.backend(), earlier).has_value());
    directories_[kRaftDir] = earlier;
  }

  void Run() {
    Save();
    if (!verdict_.failed() && OneIn(4)) ExportNothing();
    if (!verdict_.failed() && !db_.ends_with(".jsonl") && OneIn(2)) ImportTruncated();
    if (!verdict_.failed() && HasLineWith(R"({"GenericKV":)") && OneIn(8)) ExportOverMount();
    if (!verdict_.failed()) RefuseBadInput();
    if (verdict_.failed()) return;
    if (OneIn(2)) return Restore();
    if (OneIn(2)) {
      Import();
    } else {
      ImportSaved();
    }
    if (!verdict_.failed()) ExportDirectory();
    if (verdict_.failed()) return;
    if (OneIn(2)) {
      ExportRemovedMember();
    } else {
      ExportWithGap();
    }
  }

 private:
  [[nodiscard]] bool OneIn(std::uint64_t count) { return machine_.random().Below(count) == 0; }

  [[nodiscard]] bool HasLineWith(std::string_view text) const {
    return std::ranges::any_of(lines_, [text](const std::string& line) { return line.contains(text); });
  }

  // The commands take the backup of a node that has applied nothing only when the operator insists.
  [[nodiscard]] bool IsBlank() const { return !HasLineWith("LastApplied"); }

  // --- Backup files

  // Returns the lines of the file `path`, or nullopt if it cannot be read, or the reader's progress does not reach its
  // end.
  [[nodiscard]] std::optional<BackupLines> ReadBackupFile() const { return ReadBackupFile(db_); }
  [[nodiscard]] std::optional<BackupLines> ReadBackupFile(const std::string& path) const {
    const auto reader = ctl::BackupReader::Open(files_, path, terminal_.in, terminal_.memory);
    if (!reader) return std::nullopt;
    for (BackupLines lines;;) {
      const auto line = (*reader)->Next();
      if (!line) return std::nullopt;
      if (!*line) return (*reader)->share_read() == 1.0 ? std::optional(lines) : std::nullopt;
      lines.emplace_back(**line);
    }
  }

  // Chooses a new path for `db_`, which may already hold an older backup. Then checks that `command` atomically writes
  // `json` there, or `binary` if the path asks for that form.
  void Export(const BackupLines& json, const BackupLines& binary, const ToolMachine::Faults& faults,
              const ToolMachine::Command& command) {
    constexpr std::array kEndings = {".jsonl", ".rows.zst", ".jsonl.zst", ".jsonl.gz"};
    db_ = io::JoinPath(kBackupsDir, std::to_string(++exports_)) + kEndings[machine_.random().Below(4)];
    const BackupLines& expected = ctl::BackupWriter::IsBinary(db_) ? binary : json;
    const bool is_link = OneIn(4);
    if (is_link) machine_.files().CreateLink(db_, (OneIn(2) ? "" : "/backups/") + std::to_string(exports_) + ".target");
    std::optional<BackupLines> old;
    if (OneIn(2)) CHECK(WriteLines(old.emplace(1, lines_.front())).has_value());
    const auto check = [&](bool may_be_old) {
      const auto found = ReadBackupFile();
      const bool is_old = found == old && (old || files_.Stat(db_, io::Links::kFollow)->kind == io::FileKind::kAbsent);
      if (found != expected && !(may_be_old && is_old)) verdict_.Broken(kBackupFileIsAtomic, db_ + " is incomplete");
    };
    if (const auto done = machine_.Run(faults, command, [&] { check(true); }); !done) {
      return verdict_.Broken(kBackupFileIsAtomic, done.error());
    }
    check(false);
    if (is_link && !files_.ReadLink(db_)) verdict_.Broken(kBackupFileIsAtomic, "the link " + db_ + " is gone");
    probes_.Hit(Probe::k_tool_exported);
  }

  // Writes `lines` to `db_` as `export` writes the lines that it receives from a node.
  [[nodiscard]] ctl::CommandResult WriteLines(const BackupLines& lines) const {
    ctl::ExportCommand command;
    command.db = db_;
    command.allow_stale = true;
    ctl::ExportTarget target(command, terminal_);
    ctl::CommandResult result = target.Open();
    backup::LineParser parser;
    for (auto line = lines.begin(); result && line != lines.end(); ++line) {
      result = target.Write(parser.Parse(*line).value().record, *line);
    }
    return result ? target.Finish() : result;
  }

  [[nodiscard]] ctl::CommandResult ExportFrom(const std::string& raft_dir, bool insists) const {
    ctl::ExportCommand command;
    command.raft_dir = raft_dir;
    command.db = db_;
    command.allow_stale = insists;
    return ctl::ExportFromDirectory(command, machine_.open_directory(), terminal_);
  }

  void Save() {
    Export(lines_, lines_, {kExportCallsMax}, [this] { return WriteLines(lines_); });
  }

  void ExportDirectory() {
    DiskImage unapplied = directories_.at(kRaftDir);
    if (const auto applied = sm::ReadLastApplied(sm::MapReader(unapplied.state))) {
      std::erase_if(unapplied.log.entries, [&](const Entry& entry) { return entry.id.index <= applied->index; });
      unapplied.log.purged = std::max(unapplied.log.purged, applied);
      unapplied.log.committed = std::max(unapplied.log.committed, applied);
    }
    Export(ExportLines(directories_.at(kRaftDir)), ExportLines(unapplied), {kExportCallsMax, kBackupsDir},
           [this] { return ExportFrom(kRaftDir, /*insists=*/IsBlank()); });
    CheckDirectories(directories_, false);
  }

  // Simulates a nightly job that insists on exporting the directory of a removed node. It must keep the newer backup
  // of a member under another name.
  void ExportRemovedMember() {
    DiskImage removed = directories_.at(kRaftDir);
    const auto last = removed.log.last();
    if (!last || last != sm::ReadLastApplied(sm::MapReader(removed.state))) return;
    DiskImage member = removed;
    member.log.entries.push_back(Entry::Blank({last->term, last->leader, last->index.Next()}));
    const BackupLines newer = ExportLines(member);
    removed.log.node_id = NodeId(4242);
    CHECK(WriteLines(newer).has_value() && ImportImage(machine_.backend(), removed).has_value());
    if (!ExportFrom(kRaftDir, /*insists=*/true) || !IsKept(newer)) {
      verdict_.Broken(kBackupFileIsAtomic, "the export of a removed member has not kept the newer " + db_);
    }
  }

  // Exports a directory whose log begins after the end of its state. The export must fail, and keep the old backup.
  void ExportWithGap() {
    DiskImage image = directories_.at(kRaftDir);
    const auto last = image.log.last();
    const auto before = ReadBackupFile();
    if (!last) return;
    image.log.purged = image.log.committed = LogId{last->term, last->leader, last->index.Next()};
    image.log.entries.clear();
    CHECK(ImportImage(machine_.backend(), image).has_value());
    if (ExportFrom(kRaftDir, /*insists=*/false) || ReadBackupFile() != before) {
      verdict_.Broken(kBackupFileIsAtomic, "an export with a gap has replaced " + db_);
    }
  }

  // Exports to a file that is mounted into a container, which a rename cannot replace.
  void ExportOverMount() {
    machine_.files().SetInterceptor([](io::FileCall call, const std::string& /*path*/) {
      return io::CallFault{.error = call == io::FileCall::kRename ? EBUSY : 0};
    });
    const auto written = WriteLines(lines_);
    machine_.files().SetInterceptor({});
    machine_.files().CutPower();
    machine_.files().Restart();
    if (!written || ReadBackupFile() != lines_)
      verdict_.Broken(kBackupFileIsAtomic, "the mounted " + db_ + " is incomplete");
  }

  // Exports a mistyped directory, which holds no records. The export must fail, and if the operator insists on it, keep
  // the old backup under another name.
  void ExportNothing() {
    if (!HasLineWith(R"({"GenericKV":)")) return;
    const bool is_refused = !ExportFrom(kBackupsDir, /*insists=*/false) && ReadBackupFile() == lines_;
    if (!is_refused || !ExportFrom(kBackupsDir, /*insists=*/true) || !IsKept(lines_))
      return verdict_.Broken(kBackupFileIsAtomic, "an export without records has replaced " + db_);
    CHECK(WriteLines(lines_).has_value());
  }

  [[nodiscard]] bool IsKept(const BackupLines& lines) const {
    return std::ranges::any_of(files_.List(kBackupsDir).value(), [&](const std::string& name) {
      return name.contains(".kept-") && ReadBackupFile(io::JoinPath(kBackupsDir, name)) == lines;
    });
  }

  // --- Data directories

  void CheckDirectories(const DirectoryImages& next, bool may_be_old) {
    for (const auto& [path, image] : next) {
      const auto found = machine_.Read(path);
      if (!found) return verdict_.Broken(kToolImportIsAtomic, found.error().detail);
      if (HasSameContent(*found, image) || (may_be_old && HasSameContent(*found, directories_[path]))) continue;
      verdict_.Broken(kToolImportIsAtomic, path + " has other content");
    }
  }

  void Replace(DirectoryImages next, const ToolMachine::Command& command) {
    const auto done = machine_.Run({kDirectoryCallsMax * next.size()}, command, [&] { CheckDirectories(next, true); });
    if (!done) return verdict_.Broken(kToolImportIsAtomic, done.error());
    CheckDirectories(next, false);
    directories_ = std::move(next);
  }

  void ExpectRefusal(const std::string& what, const ctl::CommandResult& result) {
    if (result) verdict_.Broken(kToolImportIsAtomic, what + " has succeeded");
    CheckDirectories(directories_, false);
  }

  [[nodiscard]] ctl::CommandResult ImportFrom(const std::string& db) const {
    return ctl::ImportIntoDirectory({kRaftDir, db, {}, 0, IsBlank()}, machine_.open_directory(), terminal_);
  }

  void RefuseBadInput() {
    const BadInput input = DrawBadInput(lines_, machine_.random());
    machine_.SetInput(input.text);
    const auto result =
        OneIn(2) ? RunRestore({.db = "",
                               .initial_cluster = {input.member},
                               .raft_dirs = {std::string("1=") + kRaftDir},
                               .raft_dir_root = {},
                               .overwrite = true,
                               .bump_seq = {}})
                 : ctl::ImportIntoDirectory({kRaftDir, "", {input.member}, 1}, machine_.open_directory(), terminal_);
    if (!result && !result.error().contains(input.error_text)) {
      verdict_.Broken(kCorruptBackupsAreDetected, "\"" + input.error_text + "\" is missing in: " + result.error());
    }
    ExpectRefusal("a command that should say \"" + input.error_text + "\"", result);
  }

  void Import() {
    Replace({{kRaftDir, ImportLines(lines_).value()}}, [this] { return ImportFrom(db_); });
    probes_.Hit(Probe::k_tool_imported);
  }

  // Imports a reformatted backup from standard input, in half of the cases as a member of a new cluster.
  void ImportSaved() {
    const std::string text = SavedText(OneIn(2) ? lines_ : Respelled(lines_, machine_.random()), machine_.random());
    ctl::ImportCommand command{kRaftDir, "", {}, 0, IsBlank()};
    std::optional<backup::NewCluster> cluster;
    if (OneIn(2)) {
      command = {kRaftDir, "", {"1=user@New~1:28004/,new1:9191", "2=[::1]:28004"}, 2, IsBlank()};
      cluster = {NodeId(2), {{NodeId(1), {"new~1", 28004}}, {NodeId(2), {"[::1]", 28004}}}};
    }
    Replace({{kRaftDir, ImportLines(lines_, cluster).value()}}, [&] {
      machine_.SetInput(text);
      return ctl::ImportIntoDirectory(command, machine_.open_directory(), terminal_);
    });
  }

  // Checks that the import of a truncated compressed file is refused. Half of the truncations keep all lines, and
  // remove only bytes of the trailer.
  void ImportTruncated() {
    const std::string bytes = io::ReadFile(files_, db_, kBackupFileBytesMax).value();
    const std::size_t lost = machine_.random().Between(1, OneIn(2) ? 4 : bytes.size());
    const std::string truncated = io::JoinPath(kBackupsDir, "truncated");
    CHECK(io::ReplaceFile(files_, truncated, bytes.substr(0, bytes.size() - lost)).has_value());
    ExpectRefusal("the import of a truncated file", ImportFrom(truncated));
  }

  // Returns a restore command for one to three members, each with its own directory.
  [[nodiscard]] ctl::RestoreCommand DrawRestore() {
    ctl::RestoreCommand command;
    command.db = db_;
    command.allow_incomplete = IsBlank();
    for (std::uint64_t id = machine_.random().Between(1, 3); id > 0; --id) {
      command.initial_cluster.push_back(std::to_string(id) + "=new" + std::to_string(id) + ":28004");
      command.raft_dirs.push_back(std::to_string(id) + "=" + DirectoryOf(NodeId(id)));
    }
    return command;
  }

  [[nodiscard]] ctl::CommandResult RunRestore(const ctl::RestoreCommand& command) const {
    return ctl::Execute(command, machine_.backends(), terminal_);
  }

  void Restore() {
    ctl::RestoreCommand command = DrawRestore();
    const auto members = backup::ParsePeers(command.initial_cluster).value();
    if (!directories_.empty()) ExpectRefusal("a restore without --overwrite", RunRestore(command));
    command.overwrite = true;
    if (OneIn(2)) command.bump_seq = machine_.random().Between(1, kSeqBumpMax);
    const DiskImage backup = ImportLines(lines_).value();
    if (command.bump_seq || IsStateBehind(backup)) {
      RestoreWithReplay(command);
    } else {
      RestoreUnderFaults(command, members);
    }
    if (verdict_.failed()) return;
    for (const auto& [id, endpoint] : members) {
      const auto restored = machine_.Read(DirectoryOf(id));
      if (!restored) return verdict_.Broken(kToolImportIsAtomic, restored.error().detail);
      CheckRestored(*restored, backup, members, command.bump_seq.value_or(0), verdict_);
    }
    probes_.Hit(Probe::k_tool_restored);
  }

  void RestoreUnderFaults(const ctl::RestoreCommand& command, const std::map<NodeId, Endpoint>& members) {
    DirectoryImages next;
    const std::uint64_t nonce = members.size() == 1 ? terminal_.clock.WallNow().value() : 0;
    for (const auto& [id, endpoint] : members)
      next[DirectoryOf(id)] = ImportLines(lines_, {{.self = id, .members = members, .nonce = nonce}}).value();
    Replace(std::move(next), [&] { return RunRestore(command); });
  }

  // Runs without faults, because this restore reads its log back, and a failed read would abort the simulator's own
  // process.
  void RestoreWithReplay(const ctl::RestoreCommand& command) {
    const auto done = machine_.Run({}, [&] { return RunRestore(command); }, {});
    if (!done) verdict_.Broken(kRestoreKeepsState, done.error());
  }

  const BackupLines& lines_;
  ToolMachine& machine_;
  Verdict& verdict_;
  Probes& probes_;
  const ctl::Terminal& terminal_ = machine_.terminal();
  io::FileSystem& files_ = terminal_.files;
  std::uint64_t exports_ = 0;
  std::string db_;               // The path of the newest backup file.
  DirectoryImages directories_;  // What each data directory must hold.
};

// Upstream's log has no place for the floor of a seq raise, so it holds such an entry as a blank one.
std::vector<std::string> WithoutSeqFloors(std::vector<std::string> lines) {
  for (std::string& line : lines) {
    const std::size_t floor = line.find(R"(,"seq_floor":)");
    if (floor != std::string::npos) line.erase(floor, line.find('}', floor) - floor);
  }
  return lines;
}

}  // namespace

void CheckTools(const std::vector<std::string>& lines, ToolMachine& machine, Verdict& verdict, Probes& probes) {
  if (machine.random().Below(4) == 0) {
    return CheckTakeover(WithOldExpiries(WithoutSeqFloors(lines), machine.random()), machine, verdict, probes);
  }
  ToolSession(lines, machine, verdict, probes).Run();
}

}  // namespace metasrv::sim
