#pragma once

#include <chrono>
#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "ctl/bucket/store_decorator.h"

namespace metasrv::ctl {

// The tools' retry policy. Retries a read whose failure may pass: for a minute if the previous call got an answer, so
// that a short outage does not end a long replay. Otherwise only briefly: a wrong URL fails soon, and a store that
// stays away costs one wait. One call at a time.
class RetryingStore final : public StoreDecorator {
 public:
  // Tests replace it.
  struct Timer {
    std::function<std::chrono::steady_clock::time_point()> now;
    std::function<void(std::chrono::milliseconds)> sleep;
  };
  [[nodiscard]] static Timer SystemTimer();

  RetryingStore(io::ObjectStore& inner, std::ostream& warnings, Timer timer = SystemTimer());

  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override;
  io::Result<std::vector<io::ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                               std::size_t count) override;

 private:
  template <class T>
  io::Result<T> Retry(const std::function<io::Result<T>()>& call);

  std::ostream warnings_;  // not tied to standard output, which another thread may be writing
  const Timer timer_;
  bool has_answered_ = false;
};

}  // namespace metasrv::ctl
