#include "io/real/rocks/loose_tables.h"

#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "common/result.h"
#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/rocks/rocks_db.h"
#include "io/real/rocks/rocks_status.h"
#include "sm/layout.h"
#include "sm/row_codec.h"
#include "sm/state_hash.h"
#include "stores/state/row_key.h"

namespace metasrv::io {
namespace {

using OnLoss = std::function<void(const std::string&)>;

struct Table {
  std::string name;
  std::unique_ptr<rocksdb::SstFileReader> reader;
  std::uint64_t applied_end = 0;  // the file's last applied index plus one; 0 if the file lacks that row

  [[nodiscard]] std::unique_ptr<rocksdb::Iterator> Seek(const std::string& key) const {
    std::unique_ptr<rocksdb::Iterator> rows(reader->NewIterator({}));
    rows->Seek(key);
    return rows;
  }
  [[nodiscard]] std::optional<std::string> Get(const std::string& key) const {
    const auto row = Seek(key);
    return row->Valid() && row->key() == key ? std::optional(row->value().ToString()) : std::nullopt;
  }
};

class LooseTables final : public sm::Reader {
 public:
  LooseTables(std::vector<Table> tables, OnLoss on_loss) : tables_(std::move(tables)), on_loss_(std::move(on_loss)) {
    for (const Table& table : tables_)
      prefix_ = std::max(prefix_, table.Get(stores::RowKey(stores::kNoGeneration, stores::kCurrentRow)).value_or(""));
    for (Table& table : tables_) {
      const auto applied = table.Get(prefix_ + std::string(sm::kLastAppliedRow));
      if (applied) table.applied_end = sm::ParseRow<meta::LogId>(*applied).index() + 1;
    }
    std::ranges::stable_sort(tables_, {}, &Table::applied_end);
  }

  [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override {
    const auto row = Scan(key, std::string(key) + '\0');
    return row->Valid() ? std::optional(std::string(row->value())) : std::nullopt;
  }
  [[nodiscard]] std::unique_ptr<sm::Iterator> Scan(std::string_view lower, std::string_view upper) const override {
    return std::make_unique<Cursor>(*this, prefix_ + std::string(lower),
                                    upper.empty() ? sm::PrefixEnd(prefix_) : prefix_ + std::string(upper));
  }

 private:
  class Cursor final : public sm::Iterator {
   public:
    Cursor(const LooseTables& owner, const std::string& lower, std::string upper)
        : owner_(owner), upper_(std::move(upper)) {
      for (const Table& table : owner.tables_) rows_.push_back(table.Seek(lower));
      SkipToVisibleRow();
    }

    [[nodiscard]] bool Valid() const override { return newest_ != nullptr; }
    void Next() override {
      Skip();
      SkipToVisibleRow();
    }
    [[nodiscard]] std::string_view key() const override {
      return newest_->key().ToStringView().substr(sizeof(stores::Generation));
    }
    [[nodiscard]] std::string_view value() const override { return newest_->value().ToStringView(); }

   private:
    void Skip() {
      const std::string passed = newest_->key().ToString();
      for (const auto& row : rows_) {
        if (row->Valid() && row->key() == passed) row->Next();
      }
    }

    void SkipToVisibleRow() {
      for (FindNewest(); Valid() && IsStaleExpiry(); FindNewest()) Skip();
    }

    void FindNewest() {
      newest_ = nullptr;
      for (std::size_t i = 0; i < rows_.size(); ++i) {
        rocksdb::Iterator& row = *rows_[i];
        if (!row.status().ok()) owner_.ReportLoss(owner_.tables_[i], row.status());
        if (!row.Valid() || row.key().ToStringView() >= upper_) continue;
        const int order = newest_ != nullptr ? row.key().compare(newest_->key()) : -1;
        if (order < 0 || (order == 0 && SeqOf(row) >= SeqOf(*newest_))) newest_ = &row;
      }
    }

    static std::uint64_t SeqOf(const rocksdb::Iterator& row) {
      const bool is_record = row.key()[sizeof(stores::Generation)] == sm::kRecordTable;
      return is_record ? sm::ParseRow<meta::SeqV>(row.value().ToStringView()).seq() : 0;
    }

    [[nodiscard]] bool IsStaleExpiry() const {
      if (key().front() != sm::kExpireTable) return false;
      const auto record = owner_.Get(sm::RecordRow(sm::ParseRow<pb::ExpireValue>(value()).key()));
      return !record || sm::ParseRow<meta::SeqV>(*record).seq() != sm::TimeAndSeqOfExpireRow(key()).second;
    }

    const LooseTables& owner_;
    const std::string upper_;
    std::vector<std::unique_ptr<rocksdb::Iterator>> rows_;  // one iterator for each table
    rocksdb::Iterator* newest_ = nullptr;
  };

  void ReportLoss(const Table& table, const rocksdb::Status& status) const {
    const bool is_first_report = reported_.insert(table.name).second;
    if (is_first_report)
      on_loss_("a part of the table " + table.name + ", whose keys may have older values: " + status.ToString());
  }

  // Sorted by `applied_end`. For a row without a sequence number, the last table has the newest version.
  std::vector<Table> tables_;
  const OnLoss on_loss_;
  std::string prefix_ = stores::GenerationPrefix(stores::kFirstGeneration);
  mutable std::set<std::string> reported_;
};

}  // namespace

Result<std::shared_ptr<const sm::Reader>> ReadLooseTables(const std::string& directory, OnLoss on_loss) {
  ASSIGN_OR_RETURN(const auto names, ListIfPresent(PosixFileSystem(), directory));
  std::vector<Table> tables;
  for (const std::string& name : names) {
    if (!name.ends_with(".sst")) continue;
    auto reader = std::make_unique<rocksdb::SstFileReader>(BaseOptions(nullptr));
    const Result<void> opened = ToResult(reader->Open(JoinPath(directory, name)));
    if (!opened && opened.error().kind != ErrorKind::kCorrupt) return std::unexpected(opened.error());
    if (!opened) on_loss("the table " + name + ", whose keys may have older values: " + opened.error().detail);
    if (opened) tables.push_back({name, std::move(reader)});
  }
  auto rows = std::make_shared<LooseTables>(std::move(tables), on_loss);
  if (sm::ReadStateHash(*rows) != sm::ComputeStateHash(*rows)) {
    on_loss(
        "the state's MANIFEST, and its tables do not add up to the stored hash: records that were deleted or have "
        "expired may have returned. Every other record in a readable table has its newest value");
  }
  return rows;
}

}  // namespace metasrv::io
