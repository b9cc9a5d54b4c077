#include "server/api/keys_layout.h"

#include <utility>

#include "sm/layout.h"

namespace metasrv::server {

KeysLayout::KeysLayout(std::shared_ptr<const sm::Reader> state, const meta::KeysLayoutRequest& request)
    : state_(std::move(state)),
      depth_max_(request.has_depth() ? request.depth() : UINT32_MAX),
      counts_bytes_(request.bytes()) {}

std::optional<meta::KeysCount> KeysLayout::Next() {
  if (!std::exchange(has_begun_, true)) {
    const std::string first(1, sm::kRecordTable);
    rows_ = state_->Scan(first, sm::PrefixEnd(first));
  }
  if (rows_ == nullptr) return std::nullopt;
  while (rows_->Valid() && IsInOpenDirectory(sm::KeyOfRecordRow(rows_->key()))) {
    CountKey(sm::KeyOfRecordRow(rows_->key()));
    rows_->Next();
  }
  meta::KeysCount item;
  const Total before = open_.empty() ? Total() : open_.back().before;
  item.set_count(total_.keys - before.keys);
  if (counts_bytes_) item.set_bytes(total_.bytes - before.bytes);
  if (open_.empty()) {
    rows_.reset();
    return item;
  }
  item.set_prefix(path_.substr(0, open_.back().slash));
  open_.pop_back();
  return item;
}

bool KeysLayout::IsInOpenDirectory(std::string_view key) const {
  return open_.empty() || key.starts_with(std::string_view(path_).substr(0, open_.back().slash + 1));
}

void KeysLayout::CountKey(std::string_view key) {
  const std::size_t depth = open_.size();
  std::size_t slash = key.find('/', open_.empty() ? 0 : open_.back().slash + 1);
  for (; slash != std::string_view::npos && open_.size() < depth_max_; slash = key.find('/', slash + 1)) {
    open_.push_back({slash, total_});
  }
  if (open_.size() > depth) path_ = key;
  ++total_.keys;
  if (counts_bytes_) total_.bytes += key.size() + rows_->value().size();
}

}  // namespace metasrv::server
