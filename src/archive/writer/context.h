#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "archive/bucket.h"
#include "archive/writer/options.h"
#include "node/context.h"

namespace metasrv::archive {

// What an archiver borrows from its server. Every reference must outlive the archiver, and the bucket's store must
// outlive the jobs of all threads.
struct ArchiverEnvironment {
  node::Node& node;
  const io::Clock& clock;
  io::EventLoop& loop;
  TraceSink& trace;
  Bucket bucket;
  // Calls to the bucket block, so they run on three background threads. While the leader is uploading, nothing else
  // runs on its log thread, so that nothing delays an upload.
  io::Executor& log_thread;
  io::Executor& full_thread;      // full backups, merges and retention
  io::Executor& check_thread;     // the leader's listings and read-backs
  std::uint64_t random_seed = 0;  // different at every start
};

// The options, environment and counters that the components of an archiver share.
struct ArchiverContext {
  const ArchiverOptions options;
  const ArchiverEnvironment env;
  Prng random{env.random_seed};
  io::Lifetime lifetime = {};
  std::uint64_t failures = 0;
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t early_deletions = 0;
  bool lacks_space = false;  // a write has failed because the storage is full

  void Log(TraceKind level, const std::string& text) const {
    env.trace.Emit(env.node.id(), {level, 0, 0, "archive: " + text});
  }

  // Runs `work(bucket)` on `thread`, and then `then(result)` on the loop, unless the archiver has stopped by then.
  template <class Work, class Then>
  void Run(io::Executor& thread, Work work, Then then) const {
    io::Offload(
        thread, [bucket = env.bucket, work = std::move(work)]() mutable { return work(bucket); },
        lifetime.Guard(std::move(then)));
  }
};

// Tracks the failures of one kind of work. It logs when the work begins to fail and when it recovers, and applies
// exponential backoff to the retries.
class Retries {
 public:
  // `activity` must be a string literal. The backoff doubles from `first_pause` up to `pause_max`.
  Retries(ArchiverContext& context, const char* activity, Duration first_pause, Duration pause_max)
      : context_(context), activity_(activity), first_pause_(first_pause), pause_max_(pause_max) {}

  void Fail(const io::Error& error);
  void Succeed();
  template <class Value>
  void Note(const io::Result<Value>& outcome) {
    if (outcome) return Succeed();
    Fail(outcome.error());
  }

  [[nodiscard]] bool may_try() const { return context_.env.clock.Now() >= retry_at_; }
  // Returns the last error, or "" after a success.
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  ArchiverContext& context_;
  const char* activity_;
  const Duration first_pause_;
  const Duration pause_max_;
  Duration pause_;
  Instant retry_at_;
  Instant warn_at_;
  std::string error_;
};

// Returns Retries with a long backoff, for work whose failed attempts may read much data.
[[nodiscard]] Retries SlowRetries(ArchiverContext& context, const char* activity);

}  // namespace metasrv::archive
