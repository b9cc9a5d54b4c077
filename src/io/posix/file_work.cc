#include "io/posix/file_work.h"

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
  for (std::size_t kind = 0; kind < activities.size(); ++kind) {
    if (activities[kind].running > 0 || activities[kind].ended.load() >= begin) return static_cast<CommitDelay>(kind);
  }
  return std::nullopt;
}

}  // namespace metasrv::io
