#include "ctl/cli/tool_store/retrying_store.h"

#include <chrono>
#include <thread>
#include <utility>

namespace metasrv::ctl {
namespace {

constexpr std::int64_t kRetrySeconds = 60;

}  // namespace

RetryingStore::Timer RetryingStore::SystemTimer() {
  using std::chrono::microseconds;
  const auto now = [] {
    const auto time = std::chrono::steady_clock::now().time_since_epoch();
    return Instant() + Duration::Micros(std::chrono::duration_cast<microseconds>(time).count());
  };
  return {now, [](Duration span) { std::this_thread::sleep_for(microseconds(span.micros())); }};
}

RetryingStore::RetryingStore(io::ObjectStore& inner, std::ostream& warnings, Timer timer)
    : StoreDecorator(inner),
      warnings_(warnings.rdbuf()),
      retrier_({std::move(timer.now), std::move(timer.sleep), Duration::Seconds(kRetrySeconds),
                [this](const io::Error& error) {
                  warnings_ << "WARN: " << error.detail << "; retrying for " << kRetrySeconds << " s" << std::endl;
                }}) {}

template <class T>
io::Result<T> RetryingStore::Retry(const std::function<io::Result<T>()>& call) {
  io::Result<T> result;
  retrier_.Run([&] {
    result = call();
    return result ? nullptr : &result.error();
  });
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
