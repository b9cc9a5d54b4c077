#include "stores/state/state_layers.h"

#include <algorithm>
#include <utility>
#include "stores/knobs.h"

namespace metasrv::stores {
namespace {

std::optional<RowTable::Value> FindInTables(const StateLayers& layers, std::string_view key,
                                            RowTable::Version version) {
  for (const auto& table : layers.tables) {
    if (const auto found = table->Find(key, version)) return found;
  }
  return std::nullopt;
}

// A merging iterator over all layers. At each key it yields the value of the topmost layer that has the key.
class MergedWalk {
 public:
  // `engine_rows` is at the engine's first row from `lower` on, and may be null if there is none.
  MergedWalk(const StateLayers& layers, RowTable::Version version, std::string_view lower, std::string_view upper,
             ReadMode mode, std::unique_ptr<RowCursor> engine_rows)
      : base_(*layers.base), version_(version), mode_(mode), upper_(upper), engine_rows_(std::move(engine_rows)) {
    for (const auto& table : layers.tables) {
      const RowTable::Cursor rows(*table, lower);
      if (rows.Valid() && (upper.empty() || rows.key() < upper)) table_rows_.push_back(rows);
    }
    SkipToVisibleRow();
  }

  [[nodiscard]] bool Valid() const { return valid_; }
  [[nodiscard]] bool blocked() const { return blocked_; }
  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return value_; }
  // Returns the engine's first key from key() on, or nullopt if it has none in the range.
  [[nodiscard]] std::optional<std::string> engine_key() const {
    return HasEngineRow() ? std::optional<std::string>(engine_rows_->key()) : std::nullopt;
  }
  void Next() {
    StepPastKey();
    SkipToVisibleRow();
  }

 private:
  [[nodiscard]] bool HasEngineRow() const { return engine_rows_ && engine_rows_->Valid(); }

  // Advances every layer that is at the current key.
  void StepPastKey() {
    for (RowTable::Cursor& rows : table_rows_) {
      if (rows.Valid() && rows.key() == key_) rows.Next();
    }
    if (engine_has_key_) engine_rows_->Next();
  }

  // Advances to the next visible row: one that is neither deleted nor newer than `version_`.
  void SkipToVisibleRow() {
    for (std::size_t skipped = 0;; ++skipped, StepPastKey()) {
      blocked_ = (engine_rows_ && engine_rows_->blocked()) ||
                 (mode_ == ReadMode::kNonBlocking && skipped > knobs.non_blocking_skips_max);
      valid_ = !blocked_ && FindKey();
      if (!valid_ || FindValue()) return;
      if (skipped == knobs.skips_without_hint_max) base_.HintTombstones(key_);
    }
  }

  bool FindKey() {
    engine_has_key_ = HasEngineRow();
    bool found = engine_has_key_;
    if (found) key_ = engine_rows_->key();
    for (const RowTable::Cursor& rows : table_rows_) {
      if (!rows.Valid() || (found && rows.key() >= key_)) continue;
      key_ = rows.key();
      found = true;
      engine_has_key_ = false;
    }
    return engine_has_key_ || (found && (upper_.empty() || key_ < upper_));
  }

  bool FindValue() {
    for (const RowTable::Cursor& rows : table_rows_) {
      if (!rows.Valid() || rows.key() != key_) continue;
      const auto found = rows.Find(0, version_);
      if (!found) continue;
      if (*found) value_ = **found;
      return found->has_value();
    }
    if (engine_has_key_) value_ = engine_rows_->value();
    return engine_has_key_;
  }

  const FrozenRows& base_;
  const RowTable::Version version_;
  const ReadMode mode_;
  const std::string_view upper_;
  std::vector<RowTable::Cursor> table_rows_;
  const std::unique_ptr<RowCursor> engine_rows_;
  bool valid_ = false;
  bool blocked_ = false;
  bool engine_has_key_ = false;  // the engine's cursor is at the current key
  std::string_view key_;
  std::string_view value_;
};

// Looks up ascending keys in the engine. A cursor steps to a nearby key, and recognizes a key in a gap without moving.
// Keys that lie far apart get point lookups, which the Bloom filters make cheaper than a seek in every sorted run.
class AscendingLookup {
 public:
  // `last` is the greatest key that will be looked up.
  AscendingLookup(const FrozenRows& base, std::string_view last) : base_(base), end_(std::string(last) + '\0') {}

  // The result is valid until the next call.
  [[nodiscard]] RowTable::Value Find(std::string_view key) {
    if (!cursor_) cursor_ = base_.Scan(key, end_, ReadMode::kBlocking);
    if (!cursor_) return std::nullopt;
    const std::size_t steps_max = far_keys_ > 1 ? 0 : knobs.steps_per_seek;
    for (std::size_t step = 0; step < steps_max && IsBefore(key); ++step) cursor_->Next();
    if (!IsBefore(key)) {
      far_keys_ = 0;
    } else {
      const std::size_t earlier_far_keys = far_keys_++;
      if (earlier_far_keys % kFarKeysPerSeek > 1) {
        found_ = base_.Get(key, ReadMode::kBlocking);
        return found_;
      }
      cursor_->Seek(key, end_);
      far_keys_ %= kFarKeysPerSeek;
    }
    return cursor_->Valid() && cursor_->key() == key ? RowTable::Value(cursor_->value()) : std::nullopt;
  }

 private:
  // While keys lie far apart, the cursor is repositioned once in this many keys, in case they become dense again.
  static constexpr std::size_t kFarKeysPerSeek = 32;

  [[nodiscard]] bool IsBefore(std::string_view key) const { return cursor_->Valid() && cursor_->key() < key; }

  const FrozenRows& base_;
  const std::string end_;
  std::unique_ptr<RowCursor> cursor_;
  std::size_t far_keys_ = 0;  // consecutive keys that the cursor did not reach by stepping
  std::optional<std::string> found_;
};

// Looks up ascending keys in a table. Keys in a gap between its rows cost one comparison.
class AscendingTableLookup {
 public:
  AscendingTableLookup(const RowTable& table, std::string_view first) : table_(&table), rows_(table, first) {}

  [[nodiscard]] std::optional<RowTable::Value> Find(std::string_view key, RowTable::Version version) {
    if (IsBefore(key)) rows_.Next();
    if (IsBefore(key)) {
      if (far_keys_++ % kFarKeysPerSeek != 0) return table_->Find(key, version);
      rows_ = RowTable::Cursor(*table_, key);
    }
    return rows_.Valid() && rows_.key() == key ? rows_.Find(0, version) : std::nullopt;
  }

 private:
  static constexpr std::size_t kFarKeysPerSeek = 8;

  [[nodiscard]] bool IsBefore(std::string_view key) const { return rows_.Valid() && rows_.key() < key; }

  const RowTable* table_;
  RowTable::Cursor rows_;
  std::size_t far_keys_ = 0;
};

}  // namespace

std::optional<std::string> StateLayers::Get(std::string_view key, RowTable::Version version) const {
  const auto found = FindInTables(*this, key, version);
  return found ? std::optional<std::string>(*found) : base->Get(key, ReadMode::kBlocking);
}

std::expected<std::optional<std::string>, sm::WouldBlock> StateLayers::TryGet(std::string_view key,
                                                                              RowTable::Version version) const {
  if (const auto found = FindInTables(*this, key, version)) return std::optional<std::string>(*found);
  return base->TryGet(key);
}

void StateLayers::GetMany(std::span<const std::string_view> keys, RowTable::Version version,
                          const sm::Reader::RowVisitor& visit) const {
  if (keys.empty()) return;
  AscendingLookup below(*base, keys.back());
  std::vector<AscendingTableLookup> lookups;
  for (const auto& table : tables) lookups.emplace_back(*table, keys.front());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::optional<RowTable::Value> above;
    for (auto table = lookups.begin(); !above && table != lookups.end(); ++table) above = table->Find(keys[i], version);
    if (const RowTable::Value value = above ? *above : below.Find(keys[i]); value && !visit(i, *value)) return;
  }
}

StateChunk::StateChunk(const StateLayers& layers, RowTable::Version version, std::string_view lower,
                       std::string_view upper, std::size_t bytes, ReadMode mode, const StateChunk* previous)
    : base_(layers.base) {
  const bool resumes =
      previous != nullptr && !previous->base_.owner_before(base_) && !base_.owner_before(previous->base_);
  const std::optional<std::string_view> from =
      resumes ? std::optional<std::string_view>(previous->engine_next_) : lower;
  const bool has_engine_rows = from && (upper.empty() || *from < upper);
  MergedWalk rows(layers, version, lower, upper, mode,
                  has_engine_rows ? layers.base->Scan(*from, upper, mode) : nullptr);
  for (; rows.Valid(); rows.Next()) {
    if (bytes_.size() >= bytes || (mode == ReadMode::kNonBlocking && count() == knobs.non_blocking_rows_max)) {
      next_ = rows.key();
      engine_next_ = rows.engine_key();
      if (!engine_next_ && !upper.empty()) engine_next_ = upper;  // a scan that shares this chunk may reach further
      break;
    }
    if (offsets_.empty()) bytes_.reserve(bytes + bytes / 4);
    Add(rows.key(), rows.value());
  }
  blocked_ = rows.blocked();
}

void StateChunk::Add(std::string_view key, std::string_view value) {
  RowOffsets& offsets = offsets_.emplace_back();
  offsets.key = bytes_.size();
  bytes_ += key;
  offsets.value = bytes_.size();
  bytes_ += value;
  offsets.end = bytes_.size();
}

std::string_view StateChunk::key(std::size_t row) const {
  return std::string_view(bytes_).substr(offsets_[row].key, offsets_[row].value - offsets_[row].key);
}

std::string_view StateChunk::value(std::size_t row) const {
  return std::string_view(bytes_).substr(offsets_[row].value, offsets_[row].end - offsets_[row].value);
}

}  // namespace metasrv::stores
