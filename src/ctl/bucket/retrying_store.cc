#include "ctl/bucket/retrying_store.h"

#include <algorithm>
#include <cerrno>
#include <thread>
#include <utility>

namespace metasrv::ctl {
namespace {

constexpr std::chrono::seconds kRetryPeriod{60};
constexpr std::chrono::milliseconds kSilentPeriod{1500};
constexpr std::chrono::milliseconds kBackoffMin{250};
constexpr std::chrono::milliseconds kBackoffMax{4000};

// EAGAIN comes from a bucket. The other codes are those of a network file system.
bool IsTransient(const io::Error& error) {
  return error.kind == io::ErrorKind::kIo &&
         (error.code == EAGAIN || error.code == ESTALE || error.code == ETIMEDOUT || error.code == EIO);
}

}  // namespace

RetryingStore::Timer RetryingStore::SystemTimer() {
  return {std::chrono::steady_clock::now, [](std::chrono::milliseconds time) { std::this_thread::sleep_for(time); }};
}

RetryingStore::RetryingStore(io::ObjectStore& inner, std::ostream& warnings, Timer timer)
    : StoreDecorator(inner), warnings_(warnings.rdbuf()), timer_(std::move(timer)) {}

template <class T>
io::Result<T> RetryingStore::Retry(const std::function<io::Result<T>()>& call) {
  const auto start = timer_.now();
  io::Result<T> result = call();
  const auto is_unanswered = [&result] { return !result && IsTransient(result.error()); };
  auto backoff = kBackoffMin;
  const auto retry_until = [&](std::chrono::steady_clock::time_point deadline) {
    for (; is_unanswered() && timer_.now() < deadline; backoff = std::min(2 * backoff, kBackoffMax)) {
      timer_.sleep(backoff);
      result = call();
    }
  };
  retry_until(start + kSilentPeriod);
  if (has_answered_ && is_unanswered()) {
    warnings_ << "WARN: " << result.error().detail << "; retrying for " << kRetryPeriod.count() << " s" << std::endl;
    retry_until(timer_.now() + kRetryPeriod);
  }
  has_answered_ = !is_unanswered();
  return result;
}

io::Result<std::string> RetryingStore::Get(const std::string& name, std::uint64_t offset, std::size_t bytes) {
  return Retry<std::string>([&] { return StoreDecorator::Get(name, offset, bytes); });
}

io::Result<std::vector<io::ObjectInfo>> RetryingStore::List(const std::string& prefix, const std::string& after,
                                                            std::size_t count) {
  return Retry<std::vector<io::ObjectInfo>>([&] { return StoreDecorator::List(prefix, after, count); });
}

}  // namespace metasrv::ctl
