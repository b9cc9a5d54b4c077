#pragma once

#include <cstddef>
#include <deque>
#include <future>
#include <optional>
#include <string>
#include <vector>

#include "ctl/bucket/store_decorator.h"
#include "io/posix/thread_workers.h"

namespace metasrv::ctl {

// Fetches the objects that a reader is about to ask for, several at a time: a replay reads thousands of small ones, and
// each takes a round trip. A failed prefetch is dropped, and the reader's own call goes to the store. For one reader.
class PrefetchingStore final : public StoreDecorator {
 public:
  // It holds the first kObjectBytes of at most kWindow objects.
  static constexpr std::size_t kWindow = 32;
  static constexpr std::size_t kObjectBytes = std::size_t{512} << 10U;

  using StoreDecorator::StoreDecorator;

  void Prefetch(std::vector<std::string> names) override;

  io::Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override;

 private:
  void FillWindow();
  // None unless `name` is the next object and its prefetch has succeeded.
  [[nodiscard]] std::optional<std::string> Take(const std::string& name);

  std::vector<std::string> names_;
  std::size_t taken_ = 0;
  std::deque<std::future<io::Result<std::string>>> window_;  // of the names from `taken_` on
  io::ThreadWorker worker_{{.name = "prefetch", .threads_max = 16}};
};

}  // namespace metasrv::ctl
