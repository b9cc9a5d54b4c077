#include "stores/log/free_space.h"

#include <algorithm>
#include <utility>

namespace metasrv::stores {
namespace {

// Free space is measured periodically, because a query for each write would cost as much as the write itself.
constexpr Duration kMeasureInterval = Duration::Millis(100);

}  // namespace

FreeSpace::FreeSpace(const io::StorageEnv& env, std::vector<std::string> directories)
    : files_(env.files),
      clock_(env.clock),
      directories_(std::move(directories)),
      measured_(directories_.size(), kUnknown),
      due_(clock_.Now() + kMeasureInterval),
      worker_(env.workers.Start("disk-space")) {
  Measure();
}

std::optional<std::uint64_t> FreeSpace::Bytes() {
  if (const Instant now = clock_.Now(); now >= due_ && !is_measuring_.exchange(true)) {
    due_ = now + kMeasureInterval;
    worker_->Add([this] { Measure(); });
  }
  const std::uint64_t least = min_free_bytes_.load(std::memory_order_relaxed);
  return least == kUnknown ? std::nullopt : std::optional(least);
}

void FreeSpace::Measure() {
  for (std::size_t i = 0; i < directories_.size(); ++i) {
    if (const auto free = files_.FreeBytes(directories_[i])) measured_[i] = std::min(*free, kUnknown - 1);
  }
  min_free_bytes_.store(std::ranges::min(measured_), std::memory_order_relaxed);
  is_measuring_ = false;
}

}  // namespace metasrv::stores
