#include "io/retrier.h"

#include <algorithm>
#include <cerrno>

namespace metasrv::io {
namespace {

constexpr int kBriefRetriesMax = 3;
constexpr Duration kBriefPeriod = Duration::Millis(1500);
constexpr Duration kBackoffMin = Duration::Millis(200);
constexpr Duration kBackoffMax = Duration::Seconds(4);

// A bucket reports transient failures as EAGAIN. The other codes come from network file systems.
bool IsRetryable(const Error* error) {
  return error != nullptr && error->kind == ErrorKind::kIo &&
         (error->code == EAGAIN || error->code == ESTALE || error->code == ETIMEDOUT || error->code == EIO);
}

}  // namespace

void Retrier::Run(const std::function<const Error*()>& attempt) {
  const Instant brief_end = options_.now() + kBriefPeriod;
  const Error* error = attempt();
  Duration pause = kBackoffMin;
  const auto retry = [&] {
    options_.sleep(pause);
    pause = std::min(pause * 2, kBackoffMax);
    error = attempt();
  };
  for (int count = 0; IsRetryable(error) && count < kBriefRetriesMax && (count == 0 || options_.now() < brief_end);
       ++count)
    retry();
  if (was_reachable_ && IsRetryable(error) && options_.outage_timeout > Duration()) {
    options_.on_long_wait(*error);
    for (const Instant end = options_.now() + options_.outage_timeout; IsRetryable(error) && options_.now() < end;)
      retry();
  }
  was_reachable_ = !IsRetryable(error);
}

}  // namespace metasrv::io
