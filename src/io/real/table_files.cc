#include "io/real/table_files.h"

#include <rocksdb/sst_file_writer.h>

#include <utility>

namespace metasrv::io {
namespace {

rocksdb::Slice SliceOf(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

}  // namespace

TableFiles::TableFiles(std::shared_ptr<rocksdb::DB> db, const rocksdb::Options& options,
                       std::shared_ptr<StateViews> views)
    : db_(std::move(db)), options_(options), views_(std::move(views)), path_(db_->GetName() + "/rows.new") {}

std::expected<std::shared_ptr<const FrozenRows>, rocksdb::Status> TableFiles::Add(const NewChanges& changes) {
  const RowTable& table = *changes.table->table();
  RowTable::Version done = changes.after;
  for (const RowTable::Version moment : views_->WalkedIn(table, changes.after, changes.upto, kMomentsMax)) {
    const rocksdb::Status status = AddFile(changes, std::exchange(done, moment), moment);
    if (!status.ok()) return std::unexpected(status);
    views_->Rest(table, moment, std::make_shared<const FrozenRows>(db_, changes.generation));
  }
  const rocksdb::Status status = AddFile(changes, done, changes.upto);
  if (!status.ok()) return std::unexpected(status);
  return std::make_shared<const FrozenRows>(db_, changes.generation);
}

rocksdb::Status TableFiles::AddFile(const NewChanges& changes, RowTable::Version after, RowTable::Version upto) {
  if (after == upto) return {};
  // What a crash left here may be a second name of a file that the database has taken in.
  options_.env->DeleteFile(path_).PermitUncheckedError();
  // The file stays in the system's cache: the loop soon reads its rows, and would wait for the disk.
  rocksdb::SstFileWriter file(rocksdb::EnvOptions(options_), options_, nullptr, /*invalidate_page_cache=*/false);
  rocksdb::Status status = file.Open(path_);
  std::string key = GenerationPrefix(changes.generation);
  bool is_empty = true;
  for (RowTable::Cursor row(*changes.table->table(), {}); row.Valid() && status.ok(); row.Next()) {
    const auto change = row.Find(after, upto);
    if (!change) continue;
    is_empty = false;
    key.replace(sizeof(Generation), std::string::npos, row.key());
    status = *change ? file.Put(key, SliceOf(**change)) : file.Delete(key);
  }
  if (!status.ok() || is_empty) return status;
  status = file.Finish();
  rocksdb::IngestExternalFileOptions how;
  how.move_files = true;
  how.write_global_seqno = false;
  return status.ok() ? db_->IngestExternalFile({path_}, how) : status;
}

}  // namespace metasrv::io
