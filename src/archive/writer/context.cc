#include "archive/writer/context.h"

#include <algorithm>

namespace metasrv::archive {
namespace {

constexpr Duration kWarningInterval = Duration::Seconds(60);
constexpr std::int64_t kSlowPauseMaxInUploadIntervals = 32;

}  // namespace

void Retries::Fail(const io::Error& error) {
  const Instant now = context_.env.clock.Now();
  const bool is_first = error_.empty();
  ++context_.failures;
  if (error.kind == io::ErrorKind::kNoSpace) context_.lacks_space = true;
  error_ = std::string(activity_) + " failed: " + error.detail;
  pause_ = is_first ? first_pause_ : std::min(pause_ * 2, pause_max_);
  retry_at_ = now + pause_;
  if (!is_first && now < warn_at_) return;
  warn_at_ = now + kWarningInterval;
  context_.Log(TraceKind::kWarning, error_ + "; retrying");
}

void Retries::Succeed() {
  if (!error_.empty()) context_.Log(TraceKind::kInfo, std::string(activity_) + " has recovered");
  error_.clear();
}

Retries SlowRetries(ArchiverContext& context, const char* activity) {
  const Duration interval = context.options.upload_interval;
  return {context, activity, interval, interval * kSlowPauseMaxInUploadIntervals};
}

}  // namespace metasrv::archive
