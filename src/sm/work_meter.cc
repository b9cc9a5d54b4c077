#include "sm/work_meter.h"

#include <utility>

namespace metasrv::sm {
namespace {

class MeteredIterator final : public Iterator {
 public:
  // If `rows` is null, the iterator is empty.
  MeteredIterator(std::unique_ptr<Iterator> rows, WorkMeter& meter) : rows_(std::move(rows)), meter_(meter) {
    if (rows_ != nullptr) Charge();
  }

  [[nodiscard]] bool Valid() const override { return is_valid_; }
  void Next() override {
    is_valid_ = false;
    if (meter_.is_exhausted()) return;
    rows_->Next();
    Charge();
  }
  [[nodiscard]] std::string_view key() const override { return rows_->key(); }
  [[nodiscard]] std::string_view value() const override { return rows_->value(); }

 private:
  void Charge() {
    is_valid_ = rows_->Valid();
    meter_.Charge(1, is_valid_ ? key().size() + value().size() : 0);
    if (!is_valid_ && rows_->blocked()) meter_.NoteBlocked();
  }

  const std::unique_ptr<Iterator> rows_;
  WorkMeter& meter_;
  bool is_valid_ = false;
};

}  // namespace

std::optional<std::string> MeteredReader::Get(std::string_view key) const {
  if (meter_.is_exhausted()) return std::nullopt;
  std::optional<std::string> value;
  if (mode_ == Mode::kBlocking) {
    value = rows_.Get(key);
  } else if (auto found = rows_.TryGet(key)) {
    value = *std::move(found);
  } else {
    meter_.NoteBlocked();
  }
  meter_.Charge(1, key.size() + (value ? value->size() : 0));
  return value;
}

void MeteredReader::GetMany(std::span<const std::string_view> keys, const RowVisitor& visit) const {
  if (mode_ == Mode::kNonBlocking || meter_.is_exhausted()) return Reader::GetMany(keys, visit);
  for (const std::string_view key : keys) meter_.Charge(1, key.size());
  rows_.GetMany(keys, [&](std::size_t index, std::string_view value) {
    if (meter_.is_exhausted()) return false;
    meter_.Charge(0, value.size());
    return visit(index, value);
  });
}

std::unique_ptr<Iterator> MeteredReader::Scan(std::string_view lower, std::string_view upper) const {
  std::unique_ptr<Iterator> rows;
  if (!meter_.is_exhausted()) rows = mode_ == Mode::kBlocking ? rows_.Scan(lower, upper) : rows_.TryScan(lower, upper);
  return std::make_unique<MeteredIterator>(std::move(rows), meter_);
}

}  // namespace metasrv::sm
