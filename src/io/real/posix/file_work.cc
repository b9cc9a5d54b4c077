#include "io/real/posix/file_work.h"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <utility>

namespace metasrv::io {
namespace {

using SteadyClock = std::chrono::steady_clock;

struct Activity {
  std::atomic<int> running = 0;
  std::atomic<SteadyClock::time_point> ended = SteadyClock::time_point::min();
};

constexpr std::array kKindsByPrecedence = {CommitDelay::kDeletion, CommitDelay::kAllocation, CommitDelay::kFlush,
                                           CommitDelay::kCompaction};

constinit std::array<Activity, kCommitDelayNames.size()> activities;

}  // namespace

FileWork::FileWork(CommitDelay kind) : kind_(kind) { ++activities[std::to_underlying(kind_)].running; }

FileWork::~FileWork() {
  Activity& activity = activities[std::to_underlying(kind_)];
  activity.ended = SteadyClock::now();
  --activity.running;
}

std::optional<CommitDelay> FileWork::Within(Duration span) {
  const auto begin = SteadyClock::now() - std::chrono::microseconds(span.micros());
  for (const CommitDelay kind : kKindsByPrecedence) {
    const Activity& activity = activities[std::to_underlying(kind)];
    if (activity.running > 0 || activity.ended.load() >= begin) return kind;
  }
  return std::nullopt;
}

}  // namespace metasrv::io
