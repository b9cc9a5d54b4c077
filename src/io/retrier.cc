#include "io/retrier.h"

#include <algorithm>
#include <cerrno>

namespace metasrv::io {
namespace {

constexpr int kBriefRetriesMax = 3;
constexpr Duration kBriefPeriod = Duration::Millis(1500);
constexpr Duration kPauseMin = Duration::Millis(200);
constexpr Duration kPauseMax = Duration::Seconds(4);

// EAGAIN comes from a bucket. The other codes are those of a network file system.
bool MayPass(const Error* error) {
  return error != nullptr && error->kind == ErrorKind::kIo &&
         (error->code == EAGAIN || error->code == ESTALE || error->code == ETIMEDOUT || error->code == EIO);
}

}  // namespace

void Retrier::Run(const std::function<const Error*()>& attempt) {
  const Instant brief_end = options_.now() + kBriefPeriod;
  const Error* error = attempt();
  Duration pause = kPauseMin;
  const auto retry = [&] {
    options_.sleep(std::exchange(pause, std::min(pause * 2, kPauseMax)));
    error = attempt();
  };
  for (int count = 0; MayPass(error) && count < kBriefRetriesMax && (count == 0 || options_.now() < brief_end); ++count)
    retry();
  if (has_answered_ && MayPass(error) && options_.patience > Duration()) {
    options_.on_long_wait(*error);
    for (const Instant end = options_.now() + options_.patience; MayPass(error) && options_.now() < end;) retry();
  }
  has_answered_ = !MayPass(error);
}

}  // namespace metasrv::io
