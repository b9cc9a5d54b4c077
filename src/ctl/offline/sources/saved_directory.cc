#include <utility>

#include "common/remedy.h"
#include "common/result.h"
#include "ctl/offline/sources/data_directory.h"
#include "ctl/offline/sources/replaying.h"
#include "ctl/offline/sources/saved_log.h"
#include "ctl/offline/terminal/progress.h"
#include "sm/read.h"

namespace metasrv::ctl {

namespace {

class SavedDirectory final : public SavedLog {
 public:
  SavedDirectory(const Timeline::Context& context, std::unique_ptr<OfflineDirectory> directory)
      : path_(context.source.url), terminal_(context.terminal), directory_(std::move(directory)) {}

  std::expected<Extent, std::string> Load(restore::TempState& state) override {
    RETURN_IF_ERROR(Reopen());
    Progress progress(terminal_, "State: ", "rows");
    const auto on_row = [&progress] { progress.Advance([] { return std::nullopt; }); };
    if (!restore::CopyRows(*content_->state, state.scratch(), on_row)) return std::unexpected(Explain(state.failure()));
    Extent extent{.state_end = EndOf(sm::ReadLastApplied(*content_->state)),
                  .state_hash = state.scratch().machine().state_hash(),
                  .cluster = ClusterId(sm::ReadLastMembership(*content_->state).identity().cluster_id())};
    while (const std::optional<Entry> entry = content_->entries->Next()) {
      if (extent.log_begin == extent.log_end) extent.log_begin = entry->id.index;
      extent.log_end = entry->id.index.Next();
    }
    return extent;
  }

  std::expected<restore::EntryReader, std::string> Entries(const Extent& /*extent*/) override {
    RETURN_IF_ERROR(Reopen());
    return [this]() -> io::Result<std::optional<Entry>> { return content_->entries->Next(); };
  }

 private:
  CommandResult Reopen() {
    content_.reset();
    auto content = directory_->Load(nullptr);
    if (!content && content.error().kind != io::ErrorKind::kCorrupt) return std::unexpected(content.error().detail);
    const std::string corruption = !content                ? content.error().detail
                                   : !content->gap.empty() ? content->gap
                                                           : content->defect;
    if (!corruption.empty()) {
      return std::unexpected(corruption + "; save what is readable with `" + SalvageCommand(path_) + "`");
    }
    content_ = *std::move(content);
    return {};
  }

  const std::string& path_;
  const Terminal& terminal_;
  const std::unique_ptr<OfflineDirectory> directory_;
  std::optional<OfflineDirectory::Content> content_;
};

}  // namespace

std::expected<std::unique_ptr<SavedLog>, std::string> OpenSavedDirectory(const Timeline::Context& context) {
  const std::string& path = context.source.url;
  ASSIGN_OR_RETURN(const bool has_data, IsDataDirectory(context.terminal.files, path));
  if (!has_data) return std::unexpected("'" + path + "' holds no data of a node: give its raft_dir, which has df_meta");
  auto directory = context.backends.open_directory(path);
  if (!directory) return std::unexpected(directory.error().detail);
  return std::make_unique<SavedDirectory>(context, *std::move(directory));
}

}  // namespace metasrv::ctl
