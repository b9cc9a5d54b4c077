#include "ctl/cli/tool_store/prefetching_store.h"

#include <algorithm>
#include <utility>

namespace metasrv::ctl {

void PrefetchingStore::Prefetch(std::vector<std::string> names) {
  worker_.WaitForJobs(0);
  names_ = std::move(names);
  taken_ = 0;
  window_.clear();
  FillWindow();
}

void PrefetchingStore::FillWindow() {
  while (window_.size() < std::min(kWindow, names_.size() - taken_)) {
    std::packaged_task<io::Result<std::string>()> fetch(
        [this, name = names_[taken_ + window_.size()]] { return StoreDecorator::Get(name, 0, kObjectBytes); });
    window_.push_back(fetch.get_future());
    worker_.Add(std::move(fetch));
  }
}

std::optional<std::string> PrefetchingStore::Take(const std::string& name) {
  if (window_.empty() || names_[taken_] != name) return std::nullopt;
  auto bytes = window_.front().get();
  window_.pop_front();
  ++taken_;
  FillWindow();
  return bytes ? std::optional(*std::move(bytes)) : std::nullopt;
}

io::Result<std::string> PrefetchingStore::Get(const std::string& name, std::uint64_t offset, std::size_t bytes) {
  auto start = offset == 0 ? Take(name) : std::nullopt;
  if (!start) return StoreDecorator::Get(name, offset, bytes);
  if (start->size() < kObjectBytes || bytes <= kObjectBytes) {
    start->resize(std::min(start->size(), bytes));
    return *std::move(start);
  }
  const auto rest = StoreDecorator::Get(name, kObjectBytes, bytes - kObjectBytes);
  return rest ? *std::move(start) + *rest : rest;
}

}  // namespace metasrv::ctl
