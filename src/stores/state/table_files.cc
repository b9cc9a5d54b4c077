#include "stores/state/table_files.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace metasrv::stores {

TableFiles::TableFiles(StateEngine& engine, std::shared_ptr<StateViews> views, Cleanup cleanup)
    : engine_(engine), views_(std::move(views)), cleanup_(std::move(cleanup)) {}

io::Result<std::shared_ptr<const FrozenRows>> TableFiles::Add(const NewChanges& changes) {
  if (changes.after < changes.upto) {
    const std::vector<RowTable::Version> versions = views_->Between(changes.after, changes.upto);
    const io::Result<void> added = versions.empty() ? Ingest(changes) : WriteInSteps(changes, versions);
    if (!added) return std::unexpected(added.error());
  }
  auto base = Freeze(changes.generation);
  views_->Rebase(changes.upto, base);
  return base;
}

std::shared_ptr<const FrozenRows> TableFiles::Freeze(Generation generation) const {
  return cleanup_.Share(engine_.Freeze(generation));
}

io::Result<void> TableFiles::Ingest(const NewChanges& changes) {
  const std::unique_ptr<SortedFiles> file = engine_.NewFiles(FileUse::kChanges);
  for (RowTable::Cursor row(*changes.table->table(), {}); row.Valid(); row.Next()) {
    if (const auto change = row.Find(changes.after, changes.upto)) file->Add(changes.generation, row.key(), *change);
  }
  file->Ingest();
  return file->status();
}

// Flushes through the engine's Write, in one step for each of `versions`. That is slower than an ingestion, but a
// snapshot cannot show part of an ingestion, and views need one at each version. Each step ends at a batch boundary, so
// a crash still leaves a prefix of the batches (storage.md, K3).
io::Result<void> TableFiles::WriteInSteps(const NewChanges& changes, std::span<const RowTable::Version> versions) {
  std::vector<std::vector<RowChange>> steps(versions.size() + 1);
  for (RowTable::Cursor row(*changes.table->table(), {}); row.Valid(); row.Next()) {
    RowTable::Version upto = changes.upto;
    while (const auto version = row.LastVersion(changes.after, upto)) {
      const auto step = static_cast<std::size_t>(std::ranges::lower_bound(versions, *version) - versions.begin());
      steps[step].push_back({row.key(), row.Find(changes.after, upto).value_or(std::nullopt)});
      upto = step == 0 ? changes.after : versions[step - 1];
    }
  }
  for (std::size_t step = 0; step < steps.size(); ++step) {
    if (auto written = engine_.Write(changes.generation, steps[step]); !written) return written;
    if (step < versions.size()) views_->Rebase(versions[step], Freeze(changes.generation));
  }
  return engine_.Flush();
}

}  // namespace metasrv::stores
