#include "ctl/offline/tenant/spill_table.h"

#include "sm/layout.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kRowOverheadBytes = 128;
constexpr std::size_t kPageRows = 256;

}  // namespace

void SpillTable::Put(std::string key, std::string value) {
  if (failure_) return;
  if (disk_) {
    sm::WriteBatch batch;
    batch.Put(std::move(key), std::move(value));
    if (!disk_->scratch().Write(std::move(batch))) failure_ = disk_->failure();
    return;
  }
  const auto [row, is_new] = memory_.try_emplace(std::move(key));
  held_bytes_ += (is_new ? kRowOverheadBytes + row->first.size() : 0) + value.size() - row->second.size();
  row->second = std::move(value);
  if (held_bytes_ > memory_bytes_) Spill();
}

std::optional<std::string> SpillTable::Get(std::string_view key) const {
  if (disk_) return disk_->scratch().store().Get(key);
  const auto row = memory_.find(key);
  return row == memory_.end() ? std::nullopt : std::optional(row->second);
}

// The rows are copied a page at a time, because a write of `visit` may move the table to the disk.
void SpillTable::ForEach(const std::string& prefix, const Visitor& visit) const {
  const std::string end = sm::PrefixEnd(prefix);
  Page page;
  for (std::optional<std::string> from = prefix; from; page.clear()) {
    from = ReadPage(*from, end, page);
    for (const auto& [key, value] : page) visit(std::string_view(key).substr(prefix.size()), value);
  }
}

std::optional<std::string> SpillTable::ReadPage(const std::string& from, const std::string& end, Page& page) const {
  if (disk_) {
    const auto row = disk_->scratch().store().Scan(from, end);
    for (; row->Valid() && page.size() < kPageRows; row->Next()) page.emplace_back(row->key(), row->value());
    return row->Valid() ? std::optional<std::string>(row->key()) : std::nullopt;
  }
  for (auto row = memory_.lower_bound(from); row != memory_.end() && row->first < end; ++row) {
    if (page.size() == kPageRows) return row->first;
    page.emplace_back(*row);
  }
  return std::nullopt;
}

void SpillTable::Spill() {
  auto opened = open_();
  if (!opened) {
    failure_ = opened.error();
    return;
  }
  disk_ = *std::move(opened);
  while (!memory_.empty()) {
    auto row = memory_.extract(memory_.begin());
    Put(std::move(row.key()), std::move(row.mapped()));
  }
}

}  // namespace metasrv::ctl
