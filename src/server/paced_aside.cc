#include "server/paced_aside.h"

#include <ctime>
#include <memory>
#include <utility>

namespace metasrv::server {
namespace {

constexpr std::int64_t kRestPerWork = 19;
// A node is busy from one write per millisecond on, judged over this long or longer.
constexpr Duration kLookEvery = Duration::Millis(20);

}  // namespace

Duration ThreadCpuTime() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return Duration::Seconds(time.tv_sec) + Duration::Micros(time.tv_nsec / 1000);
}

PacedAside::PacedAside(io::Aside& aside, io::EventLoop& loop, const io::Clock& clock,
                       std::function<std::uint64_t()> writes, std::function<Duration()> cpu_time)
    : aside_(aside), loop_(loop), clock_(clock), writes_(std::move(writes)), cpu_time_(std::move(cpu_time)) {}

void PacedAside::Run(io::Task work, io::Task then) {
  const auto took = std::make_shared<Duration>();
  aside_.Run(
      [took, cpu_time = cpu_time_, work = std::move(work)]() mutable {
        const Duration before = cpu_time();
        work();
        *took = cpu_time() - before;
      },
      [this, took, then = std::move(then)]() mutable {
        const Instant now = clock_.Now();
        if (!IsBusy(now)) return then();
        loop_.RunAt(now + *took * kRestPerWork, std::move(then));
      });
}

bool PacedAside::IsBusy(Instant now) {
  if (now - looked_at_ < kLookEvery) return is_busy_;
  const Duration span = now - std::exchange(looked_at_, now);
  const std::uint64_t before = std::exchange(writes_seen_, writes_());
  is_busy_ = std::cmp_greater_equal(writes_seen_ - before, span.millis());
  return is_busy_;
}

}  // namespace metasrv::server
