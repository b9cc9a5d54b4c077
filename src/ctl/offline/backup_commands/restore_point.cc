#include <nlohmann/json.hpp>
#include <utility>

#include "ctl/offline/backup_commands/commands.h"
#include "ctl/offline/backup_commands/threaded_sink.h"
#include "ctl/offline/sources/timeline.h"
#include "ctl/offline/terminal/progress.h"
#include "restore/restore.h"

namespace metasrv::ctl {

namespace {

class PointRestoreSource final : public RestoreSource {
 public:
  PointRestoreSource(const RestoreCommand& command, SelectedPoint selected, const Terminal& terminal)
      : command_(command), selected_(std::move(selected)), terminal_(terminal) {}

  std::string Preamble() const override { return selected_.preamble; }

  std::expected<backup::ImportReport, std::string> Import(ThreadedSink& sink, stores::NewContent& first,
                                                          const backup::NewCluster& cluster) override {
    const auto refused = [](const std::string& error) {
      return std::unexpected(error + "\n\nAll directories are as before.");
    };
    selected_.timeline->OfferTarget(first);
    const auto state = selected_.Replay();
    if (!state) return refused(state.error());
    replayed_ = (*state)->replayed();
    provenance_ = selected_.timeline->ProvenanceOf(replayed_);
    if (!provenance_.defect.empty()) return refused(provenance_.defect);
    WarnOfUsedSeqs();
    auto report = Copy(**state, sink, cluster);
    if (report) return *std::move(report);
    const auto written = sink.Drain();
    return refused(written ? ToString(report.error()) : written.error());
  }

  // Names the point by its log index, because a time may be relative and the end of an archive keeps moving.
  std::vector<std::string> SourceArguments() const override {
    std::vector<std::string> arguments = {"--from", command_.from.url};
    arguments.insert(arguments.end(), provenance_.arguments.begin(), provenance_.arguments.end());
    arguments.insert(arguments.end(), {"--to-index", std::to_string(replayed_.index.value())});
    for (const std::string& path : command_.from.key_files) arguments.insert(arguments.end(), {"--key-file", path});
    if (command_.from.allows_unencrypted) arguments.emplace_back("--allow-unencrypted");
    return arguments;
  }

  std::vector<std::string> OtherArguments() const override {
    std::vector<std::string> arguments;
    if (command_.bump_seq) arguments = {"--bump-seq", std::to_string(*command_.bump_seq)};
    if (command_.from.ignore_state_hash) arguments.emplace_back("--ignore-state-hash");
    return arguments;
  }

  std::string ResultText() const override { return selected_.timeline->Text(replayed_); }

  void AddResult(nlohmann::ordered_json& result) const override {
    result["archive"] = selected_.timeline->Json(replayed_);
  }

 private:
  void WarnOfUsedSeqs() const {
    const std::uint64_t used = provenance_.seq_used;
    if (!command_.bump_seq || used <= replayed_.seq || used - replayed_.seq <= *command_.bump_seq) return;
    terminal_.err << "WARN: this history has used seqs up to " << used << ", and --bump-seq continues below that: new "
                  << "tables may get the ids and directories of lost ones. Omit --bump-seq to prevent it" << std::endl;
  }

  std::expected<backup::ImportReport, backup::ImportError> Copy(const restore::TempState& state, ThreadedSink& sink,
                                                                backup::NewCluster cluster) const {
    cluster.parent = provenance_.parent;
    Progress progress(terminal_, "Writing the directories: ", "records");
    const auto done = [&progress, rows = static_cast<double>(state.rows() + 1)] {
      return std::optional(static_cast<double>(progress.lines()) / rows);
    };
    const backup::SeqPlan seqs{command_.bump_seq.value_or(0), !command_.bump_seq, provenance_.source_seq_max};
    return restore::WriteMember(state, cluster, seqs, sink,
                                [&](std::uint64_t count) { progress.Advance(done, count); });
  }

  const RestoreCommand& command_;
  const SelectedPoint selected_;
  const Terminal& terminal_;
  restore::Replayed replayed_;
  Provenance provenance_;
};

}  // namespace

OpenedRestoreSource OpenPointSource(const RestoreCommand& command, const std::string& temp_dir,
                                    const Backends& backends, const Terminal& terminal) {
  ASSIGN_OR_RETURN(auto selected, SelectedPoint::Open({command.from, backends, terminal, temp_dir}));
  return std::make_unique<PointRestoreSource>(command, std::move(selected), terminal);
}

}  // namespace metasrv::ctl
