#pragma once

#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "ctl/cli/tool_store/store_decorator.h"
#include "io/retrier.h"

namespace metasrv::ctl {

// Retries failed reads for a minute, so that a short outage of the object store does not abort a long replay. Calls
// must not overlap.
class RetryingStore final : public StoreDecorator {
 public:
  // The source of time for the backoff. Tests pass a fake.
  struct Timer {
    std::function<Instant()> now;
    std::function<void(Duration)> sleep;
  };
  [[nodiscard]] static Timer SystemTimer();

  RetryingStore(io::ObjectStore& inner, std::ostream& warnings, Timer timer = SystemTimer());

  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override;
  io::Result<std::vector<io::ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                               std::size_t count) override;

 private:
  template <class T>
  io::Result<T> Retry(const std::function<io::Result<T>()>& call);

  // A separate stream on the caller's buffer. Unlike std::cerr it is not tied to standard output, which another thread
  // may be writing.
  std::ostream warnings_;
  io::Retrier retrier_;
};

}  // namespace metasrv::ctl
