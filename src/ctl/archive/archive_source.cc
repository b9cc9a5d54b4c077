#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "archive/full_upload.h"
#include "ctl/archive/commands.h"
#include "ctl/archive/point_in_time.h"
#include "ctl/offline/progress.h"
#include "ctl/offline/threaded_sink.h"

namespace metasrv::ctl {
namespace {

class ArchiveRestoreSource final : public RestoreSource {
 public:
  ArchiveRestoreSource(const RestoreCommand& command, PointInTime point, const Terminal& terminal)
      : command_(command), point_(std::move(point)), terminal_(terminal) {}

  std::string Preamble() const override { return point_.Preamble(); }

  std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink, const backup::NewCluster& cluster,
                                                          const std::string& raft_dir) override {
    const auto refused = [](const std::string& error) {
      return std::unexpected(error + "\n\nAll directories are as before.");
    };
    const auto state = point_.Replay(raft_dir);
    if (!state) return refused(state.error());
    replayed_ = (*state)->replayed();
    if (auto chosen = ChooseBump(); !chosen) return refused(chosen.error());
    auto report = Copy(**state, sink, cluster);
    if (report) return *std::move(report);
    const auto written = sink.Drain();
    return refused(written ? ToString(report.error()) : written.error());
  }

  // By index, because a time may be relative, and the end of the archive moves.
  std::vector<std::string> SourceArguments() const override {
    std::vector<std::string> arguments = {"--from",     command_.from.url,
                                          "--history",  ShortName(point_.history()),
                                          "--to-index", std::to_string(replayed_.index.value())};
    if (command_.from.key_file) arguments.insert(arguments.end(), {"--key-file", *command_.from.key_file});
    return arguments;
  }

  std::vector<std::string> OtherArguments() const override {
    std::vector<std::string> arguments = {"--bump-seq", std::to_string(bump_)};
    if (command_.from.ignore_state_hash) arguments.emplace_back("--ignore-state-hash");
    return arguments;
  }

  std::string ResultText(const backup::ImportReport& report) const override {
    return "LastSeq: " + std::to_string(report.last_seq) + "\n" + point_.Text(replayed_);
  }

  void AddResult(nlohmann::ordered_json& result) const override { result["archive"] = point_.Json(replayed_); }

  std::string Note() const override {
    return "table files that a vacuum has removed since this point do not come back: queries of such tables fail.";
  }

 private:
  CommandResult ChooseBump() {
    if (command_.bump_seq) {
      bump_ = *command_.bump_seq;
      WarnOfUsedSeqs();
      return {};
    }
    const auto seq = SeqAfterRestore(point_.catalog());
    if (!seq || *seq < replayed_.seq) {
      return std::unexpected("the seqs in the archive leave no room above them: choose one with --bump-seq");
    }
    bump_ = *seq - replayed_.seq;
    return {};
  }

  // Only the restored history counts: the archive may already hold that of the new cluster's other members.
  void WarnOfUsedSeqs() const {
    const auto& histories = point_.catalog().histories;
    const std::uint64_t used = std::ranges::find(histories, point_.history(), &archive::History::id)->seq_max;
    if (used <= replayed_.seq || used - replayed_.seq <= bump_) return;
    terminal_.err << "WARN: this history has used seqs up to " << used << ", and --bump-seq continues below that: new "
                  << "tables may get the ids and directories of lost ones. Omit --bump-seq to prevent it" << std::endl;
  }

  std::expected<backup::ImportReport, backup::ImportError> Copy(const TempState& state, ThreadedSink& sink,
                                                                const backup::NewCluster& cluster) const {
    backup::Exporter exporter(archive::BackupOfState(state.Snapshot()));
    backup::Importer importer(sink);
    Progress progress(terminal_, "Writing the directories: ", "records");
    const auto done = [&progress, rows = static_cast<double>(state.rows() + 1)] {
      return std::optional(static_cast<double>(progress.lines()) / rows);
    };
    while (auto record = exporter.NextRecord()) {
      RETURN_IF_ERROR(importer.Add(*std::move(record)));
      progress.Advance(done);
    }
    return importer.Finish(cluster, bump_);
  }

  const RestoreCommand& command_;
  PointInTime point_;
  const Terminal& terminal_;
  archive::Replayed replayed_;
  std::uint64_t bump_ = 0;
};

}  // namespace

OpenedRestoreSource OpenArchiveSource(const RestoreCommand& command, const ArchiveBackend& backend,
                                      const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto point, PointInTime::Find(command.from, backend, terminal));
  return std::make_unique<ArchiveRestoreSource>(command, std::move(point), terminal);
}

}  // namespace metasrv::ctl
