#include "stores/state/state_rows.h"

#include <utility>
#include "stores/knobs.h"

namespace metasrv::stores {
namespace {

// Puts the batch's changes into `table`, and returns the number of tombstones.
std::size_t PutAll(sm::WriteBatch batch, RowTable::Version version, RowTable& table) {
  std::size_t tombstones = 0;
  for (auto& [key, value] : batch.changes) {
    if (!value) ++tombstones;
    table.Put(key, std::move(value), version);
  }
  return tombstones;
}

}  // namespace

void PreparedRows::Add(sm::WriteBatch batch) { tombstones += PutAll(std::move(batch), 0, *table); }

StateRows::StateRows(std::size_t table_bytes, std::shared_ptr<const FrozenRows> base, std::shared_ptr<StateViews> views,
                     Cleanup cleanup)
    : table_bytes_(table_bytes),
      views_(std::move(views)),
      cleanup_(std::move(cleanup)),
      newest_(cleanup_.Share(std::make_unique<RowTable>(table_bytes))) {
  RebuildLayers(std::move(base));
}

// A view that is created before EndBulk must never see the bulk write, but every engine snapshot after `before_bulk_`
// contains it. So such a view is rebased onto the snapshot at `before_bulk_`, and keeps the tables with the few changes
// since BeginBulk.
std::shared_ptr<const sm::Snapshot> StateRows::View() const {
  StateView::RebaseTarget target{.version = before_bulk_.value_or(version_)};
  target.has_matching_base = durable_ == target.version;
  if (before_bulk_) {
    const auto is_later = [&target](const SealedTable& table) { return table.last > target.version; };
    target.kept_tables = 1 + static_cast<std::size_t>(std::ranges::count_if(sealed_, is_later));
  }
  return std::make_shared<StateView>(views_, layers_, version_, target);
}

void StateRows::Write(sm::WriteBatch batch) { newest_tombstones_ += PutAll(std::move(batch), ++version_, *newest_); }

void StateRows::Write(PreparedRows rows) {
  rows.table->AssignVersion(version_ + 1);
  Seal(std::move(rows));
  ++version_;
}

bool StateRows::has_many_tombstones() const {
  std::size_t count = newest_tombstones_;
  for (const SealedTable& table : sealed_) count += table.tombstones;
  return count > knobs.skips_without_hint_max;
}

NewChanges StateRows::TakeChanges() {
  NewChanges changes{std::make_unique<const RowTable::Hold>(newest_), generation(), std::exchange(taken_, version_),
                     version_};
  flushing_bytes_ += flushing_.emplace_back(version_, UntakenBytes()).bytes;
  taken_bytes_ = newest_->bytes();
  if (is_full()) Seal(table_bytes_);
  return changes;
}

NewChanges StateRows::TakeChangesAndEvict() {
  NewChanges changes = TakeChanges();
  Seal(table_bytes_);
  evicted_ = version_;
  return changes;
}

void StateRows::OnDurable(RowTable::Version version, const std::shared_ptr<const FrozenRows>& base) {
  for (; !flushing_.empty() && flushing_.front().upto <= version; flushing_.pop_front()) {
    flushing_bytes_ -= flushing_.front().bytes;
  }
  views_->Rebase(version, base);
  if (base->generation() != generation()) return;
  durable_ = version;
  RebuildLayers(base);
}

NewChanges StateRows::BeginBulk() {
  NewChanges changes = TakeChanges();
  Seal(table_bytes_ / 16);
  before_bulk_ = version_;
  taken_ = ++version_;
  return changes;
}

void StateRows::EndBulk(const std::shared_ptr<const FrozenRows>& base) {
  if (!before_bulk_) return;
  const RowTable::Version before = *before_bulk_;
  before_bulk_.reset();
  evicted_ = std::max(evicted_, before);  // older tables would hide the bulk write's rows
  OnDurable(before + 1, base);
}

void StateRows::SwitchTo(std::shared_ptr<const FrozenRows> base) {
  Seal(table_bytes_);
  before_bulk_.reset();
  evicted_ = durable_ = taken_ = ++version_;
  RebuildLayers(std::move(base));
}

void StateRows::Seal(PreparedRows next) {
  if (newest_->bytes() > 0) sealed_.insert(sealed_.begin(), {newest_, version_, newest_tombstones_});
  newest_ = std::move(next.table);
  newest_tombstones_ = next.tombstones;
  taken_bytes_ = 0;
  RebuildLayers(layers_->base);
}

void StateRows::RebuildLayers(std::shared_ptr<const FrozenRows> base) {
  while (!sealed_.empty() && sealed_.back().last <= durable_ &&
         (sealed_.size() > 1 || sealed_.back().last <= evicted_)) {
    sealed_.pop_back();
  }
  auto layers = std::make_shared<StateLayers>();
  layers->tables.push_back(newest_);
  for (const SealedTable& table : sealed_) layers->tables.push_back(table.rows);
  layers->base = std::move(base);
  layers_ = std::move(layers);
}

}  // namespace metasrv::stores
