#include "io/real/table_files.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "io/real/state/external_file.h"

namespace metasrv::io {

TableFiles::TableFiles(std::shared_ptr<StateDatabase> database, std::shared_ptr<StateViews> views, Cleanup cleanup)
    : database_(std::move(database)), views_(std::move(views)), cleanup_(std::move(cleanup)) {}

std::expected<std::shared_ptr<const FrozenRows>, rocksdb::Status> TableFiles::Add(const NewChanges& changes) {
  if (changes.after < changes.upto) {
    const std::vector<RowTable::Version> versions = views_->Between(changes.after, changes.upto);
    const rocksdb::Status status = versions.empty() ? Ingest(changes) : WriteInSteps(changes, versions);
    if (!status.ok()) return std::unexpected(status);
  }
  auto base = Freeze(changes.generation);
  views_->Rebase(changes.upto, base);
  return base;
}

std::shared_ptr<const FrozenRows> TableFiles::Freeze(Generation generation) const {
  return cleanup_.MakeShared<FrozenRows>(database_, generation);
}

rocksdb::Status TableFiles::Ingest(const NewChanges& changes) {
  ExternalFile file(database_->options, database_->db->GetName(), changes.generation);
  for (RowTable::Cursor row(*changes.table->table(), {}); row.Valid(); row.Next()) {
    if (const auto change = row.Find(changes.after, changes.upto)) file.Add(row.key(), *change);
  }
  std::vector<std::string> paths;
  const rocksdb::Status status = file.Finish(paths);
  return status.ok() ? IngestFiles(*database_->db, paths) : status;
}

// An ingested file has one sequence number, so no snapshot can show a part of it. The memtable is slower, but allows a
// snapshot at each of `versions`. Each step is the state after a batch, so a crash still leaves a prefix (K3).
rocksdb::Status TableFiles::WriteInSteps(const NewChanges& changes, std::span<const RowTable::Version> versions) {
  std::vector<rocksdb::WriteBatch> steps(versions.size() + 1);
  rocksdb::Status status;
  std::string key = GenerationPrefix(changes.generation);
  for (RowTable::Cursor row(*changes.table->table(), {}); row.Valid() && status.ok(); row.Next()) {
    key.replace(sizeof(Generation), std::string::npos, row.key());
    RowTable::Version upto = changes.upto;
    while (const auto version = status.ok() ? row.LastVersion(changes.after, upto) : std::nullopt) {
      const auto step = static_cast<std::size_t>(std::ranges::lower_bound(versions, *version) - versions.begin());
      const RowTable::Value value = row.Find(changes.after, upto).value_or(std::nullopt);
      status = value ? steps[step].Put(key, *value) : steps[step].Delete(key);
      upto = step == 0 ? changes.after : versions[step - 1];
    }
  }
  rocksdb::WriteOptions without_wal;
  without_wal.disableWAL = true;
  for (std::size_t step = 0; step < steps.size() && status.ok(); ++step) {
    rocksdb::WriteBatch batch = std::move(steps[step]);
    status = database_->db->Write(without_wal, &batch);
    if (status.ok() && step < versions.size()) views_->Rebase(versions[step], Freeze(changes.generation));
  }
  return status.ok() ? database_->db->Flush(rocksdb::FlushOptions()) : status;
}

}  // namespace metasrv::io
