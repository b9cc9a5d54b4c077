#include "ctl/archive/prefetching_store.h"

#include <algorithm>
#include <utility>

namespace metasrv::ctl {
namespace {

constexpr std::size_t kPrefetchThreads = 16;

}  // namespace

void PrefetchingStore::Prefetch(std::vector<std::string> names) {
  Stop();
  names_ = std::move(names);
  taken_ = started_ = 0;
  fetched_.clear();
  is_stopping_ = false;
  while (threads_.size() < std::min(kPrefetchThreads, names_.size())) threads_.emplace_back([this] { Work(); });
}

void PrefetchingStore::Stop() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  threads_.clear();
}

void PrefetchingStore::Work() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return is_stopping_ || started_ < taken_ + kWindow; });
    if (is_stopping_ || started_ == names_.size()) return;
    const std::size_t position = started_++;
    lock.unlock();
    auto bytes = StoreDecorator::Get(names_[position], 0, kObjectBytes);
    lock.lock();
    fetched_.emplace(position, std::move(bytes));
    if (position == taken_) changed_.notify_all();
  }
}

std::optional<std::string> PrefetchingStore::Take(const std::string& name) {
  std::unique_lock lock(mutex_);
  if (taken_ == names_.size() || names_[taken_] != name) return std::nullopt;
  changed_.wait(lock, [this] { return fetched_.contains(taken_); });
  auto bytes = std::move(fetched_.extract(taken_++).mapped());
  changed_.notify_one();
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
