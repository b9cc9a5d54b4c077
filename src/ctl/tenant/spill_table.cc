#include "ctl/tenant/spill_table.h"

#include <vector>

#include "backup/restore/log_source.h"
#include "common/check.h"
#include "sm/layout.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kRowOverheadBytes = 128;
constexpr std::size_t kPageBytes = std::size_t{256} << 10U;

}  // namespace

void SpillTable::Put(std::string key, std::string value) {
  if (failure_) return;
  written_bytes_ += kRowOverheadBytes + key.size() + value.size();
  sm::WriteBatch batch;
  batch.Put(std::move(key), std::move(value));
  if (memory_) {
    CHECK(memory_->Write(std::move(batch)));
    if (written_bytes_ > memory_bytes_) Spill();
  } else if (!disk_->scratch().Write(std::move(batch))) {
    failure_ = disk_->failure();
  }
}

void SpillTable::ForEach(const std::string& prefix, const Visitor& visit) const {
  const std::string end = sm::PrefixEnd(prefix);
  for (std::optional<std::string> from = prefix; from;) {
    std::vector<std::pair<std::string, std::string>> page;
    std::size_t bytes = 0;
    auto row = rows().Scan(*from, end);
    for (; row->Valid() && bytes < kPageBytes; row->Next()) {
      page.emplace_back(row->key().substr(prefix.size()), row->value());
      bytes += kRowOverheadBytes + row->key().size() + row->value().size();
    }
    from = row->Valid() ? std::optional<std::string>(row->key()) : std::nullopt;
    row.reset();
    for (const auto& [key, value] : page) visit(key, value);
  }
}

const sm::Reader& SpillTable::rows() const {
  if (memory_) return *memory_;
  return disk_->scratch().store();
}

void SpillTable::Spill() {
  auto opened = open_();
  if (!opened) {
    failure_ = opened.error();
  } else if (!restore::CopyRows(rows(), (*opened)->scratch(), [] {})) {
    failure_ = (*opened)->failure();
  } else {
    disk_ = *std::move(opened);
    memory_.reset();
  }
}

}  // namespace metasrv::ctl
