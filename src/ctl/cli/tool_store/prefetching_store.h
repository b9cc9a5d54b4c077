#pragma once

#include <cstddef>
#include <deque>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "ctl/cli/tool_store/store_decorator.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::ctl {

// Fetches the objects that a reader is about to ask for, several at a time, because a replay reads thousands of small
// objects and each takes a round trip. If a prefetch fails, the reader's own Get() goes to the inner store. Only one
// reader may use this store.
class PrefetchingStore final : public StoreDecorator {
 public:
  // At most kWindow objects are prefetched at a time, and only the first kObjectBytes of each.
  static constexpr std::size_t kWindow = 32;
  static constexpr std::size_t kObjectBytes = std::size_t{512} << 10U;

  using StoreDecorator::StoreDecorator;

  void Prefetch(std::vector<std::string> names) override;

  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override;

 private:
  void FillWindow();
  // Returns the prefetched bytes, or nullopt unless `name` is the next object and its prefetch has succeeded.
  [[nodiscard]] std::optional<std::string> Take(const std::string& name);

  std::vector<std::string> names_;
  std::size_t taken_ = 0;                                    // how many of `names_` the reader has consumed
  std::deque<std::future<io::Result<std::string>>> window_;  // the prefetches of `names_`, from index `taken_`
  io::ThreadWorker worker_{{.name = "prefetch", .threads_max = 16}};
};

}  // namespace metasrv::ctl
