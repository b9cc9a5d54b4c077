#pragma once

#include <memory>
#include <utility>

#include "io/worker.h"

namespace metasrv::stores {

// Runs work that can block, such as freeing a row table or deleting files, on the store's cleanup thread. Once the
// store is closed, the caller's thread does the work. Thread-safe; copies share the thread.
class Cleanup {
 public:
  explicit Cleanup(const std::shared_ptr<io::Worker>& worker) : worker_(worker) {}

  // Requires: `job` does not use a Cleanup itself.
  void Run(io::Closure job) const {
    if (const auto worker = worker_.lock()) return worker->Add(std::move(job));
    job();
  }

  // Converts `object` to a shared_ptr whose deleter runs on the cleanup thread.
  template <class T>
  [[nodiscard]] std::shared_ptr<T> Share(std::unique_ptr<T> object) const {
    return {object.release(), [cleanup = *this](T* last) { cleanup.Run([owned = std::unique_ptr<T>(last)] {}); }};
  }

 private:
  std::weak_ptr<io::Worker> worker_;
};

}  // namespace metasrv::stores
