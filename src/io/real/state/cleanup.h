#pragma once

#include <memory>
#include <utility>

#include "io/real/worker.h"

namespace metasrv::io {

// Runs work that can block, such as freeing a row table or deleting files, on the store's cleanup thread. Once the
// store is closed, the caller's thread does the work. Thread-safe; copies share the thread.
class Cleanup {
 public:
  explicit Cleanup(const std::shared_ptr<Worker>& worker) : worker_(worker) {}

  // Requires: `job` does not use a Cleanup itself.
  void Run(Worker::Job job) const {
    if (const auto worker = worker_.lock()) return worker->Add(std::move(job));
    job();
  }

  // Like std::make_shared, but the cleanup thread destroys the object.
  template <class T, class... Arguments>
  [[nodiscard]] std::shared_ptr<T> MakeShared(Arguments&&... arguments) const {
    return {new T(std::forward<Arguments>(arguments)...),
            [cleanup = *this](T* object) { cleanup.Run([object] { delete object; }); }};
  }

 private:
  std::weak_ptr<Worker> worker_;
};

}  // namespace metasrv::io
