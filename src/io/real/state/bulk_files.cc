#include "io/real/state/bulk_files.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <utility>

#include "io/real/state/external_file.h"

namespace metasrv::io {

BulkFiles::BulkFiles(const StateDatabase& database, Generation generation, Cleanup cleanup)
    : env_(database.env),
      options_(database.options),
      directory_(database.db->GetName()),
      generation_(generation),
      cleanup_(std::move(cleanup)) {}

BulkFiles::~BulkFiles() {
  if (paths_.empty()) return;
  cleanup_.Run([env = env_, paths = std::move(paths_)] {
    // The next start deletes a file that stays.
    for (const std::string& path : paths) env->GetFileSystem()->DeleteFile(path, {}, nullptr).PermitUncheckedError();
  });
}

void BulkFiles::Add(sm::WriteBatch part) {
  if (!status_.ok()) return;
  auto& changes = part.changes;
  constexpr auto kKey = &sm::WriteBatch::Change::key;
  if (!std::ranges::is_sorted(changes, {}, kKey)) std::ranges::stable_sort(changes, {}, kKey);
  ExternalFile file(options_, directory_, generation_);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const bool is_replaced = i + 1 < changes.size() && changes[i + 1].key == changes[i].key;
    if (!is_replaced) file.Add(changes[i].key, changes[i].value);
  }
  status_ = file.Finish(paths_);
}

rocksdb::Status BulkFiles::Ingest(rocksdb::DB& db) {
  if (status_.ok()) status_ = IngestFiles(db, paths_);
  if (status_.ok()) paths_.clear();
  return status_;
}

}  // namespace metasrv::io
