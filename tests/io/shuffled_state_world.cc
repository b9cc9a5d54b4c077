#include <algorithm>
#include <cerrno>
#include <deque>
#include <utility>
#include <vector>

#include "common/check.h"
#include "io/real/posix/os_clock.h"
#include "io/sim/disk/sim_engine.h"
#include "io/sim/disk/sim_file_system.h"
#include "stores/state/state_store.h"
#include "tests/io/state_world.h"

namespace metasrv::test {
namespace {

// An event loop and workers that all run on the test's thread. Each step runs the next task of a randomly chosen queue,
// so the seed determines the interleaving.
class RandomScheduler final : public io::EventLoop, public io::Workers {
 public:
  explicit RandomScheduler(std::uint64_t seed) : prng_(seed) {}

  void Post(io::Closure task) override { posted_.push_back(std::move(task)); }
  io::TimerId RunAt(Instant /*at*/, io::Closure /*task*/) override { CheckFailed(__FILE__, __LINE__, "no timers", ""); }
  void Cancel(io::TimerId /*timer*/) override {}
  std::unique_ptr<io::Worker> Start(const char* /*name*/) override { return std::make_unique<Queue>(*this); }

  // Runs one task. Requires: some queue has a task.
  void Step() {
    std::vector<Tasks*> ready = queues_;
    std::erase_if(ready, [](const Tasks* tasks) { return tasks->empty(); });
    CHECK(!ready.empty());
    RunFirst(*ready[prng_.Below(ready.size())]);
  }
  void DropPosted() { posted_.clear(); }

 private:
  using Tasks = std::deque<io::Closure>;

  class Queue final : public io::Worker {
   public:
    explicit Queue(RandomScheduler& owner) : owner_(owner) { owner_.queues_.push_back(&jobs_); }
    ~Queue() override {
      WaitForJobs(0);
      std::erase(owner_.queues_, &jobs_);
    }
    Queue(const Queue&) = delete;
    Queue& operator=(const Queue&) = delete;

    void Add(io::Closure job) override { jobs_.push_back(std::move(job)); }
    void WaitForJobs(std::size_t jobs_max) override {
      while (jobs_.size() > jobs_max) RunFirst(jobs_);
    }

   private:
    RandomScheduler& owner_;
    Tasks jobs_;
  };

  static void RunFirst(Tasks& tasks) {
    io::Closure task = std::move(tasks.front());
    tasks.pop_front();
    task();
  }

  Prng prng_;
  Tasks posted_;
  std::vector<Tasks*> queues_ = {&posted_};
};

class ShuffledStateWorld final : public StateWorld {
 public:
  explicit ShuffledStateWorld(std::uint64_t seed) : prng_(seed), files_(seed), tasks_(seed) {
    files_.SetInterceptor([this](io::FileCall call, const std::string&) {
      const bool fails = call == io::FileCall::kSync && fails_sync_;
      if (fails) fails_sync_ = false;
      return io::CallFault{.error = fails ? EIO : 0};
    });
  }

  std::expected<void, io::Error> Open() override {
    auto engine = io::SimEngine::Open(
        {.directory = "/state", .seed = prng_.Next(), .faults = {.would_block_ppm = 5'000}}, images_, files_);
    if (!engine) return std::unexpected(engine.error());
    auto opened =
        stores::StateStore::Open({.table_bytes = 2048}, *std::move(engine), {files_, tasks_, clock_, tasks_, 0});
    if (!opened) return std::unexpected(opened.error());
    store_ = *std::move(opened);
    return {};
  }
  sm::Store& store() override { return *store_; }
  void Close() override {
    store_.reset();
    tasks_.DropPosted();
  }
  // The pending jobs keep running until the power fails at a random one of their file system calls.
  void Crash() override {
    auto usual = files_.SetInterceptor(
        [this](io::FileCall, const std::string&) { return io::CallFault{.halts = prng_.Below(3) == 0}; });
    Close();
    files_.SetInterceptor(std::move(usual));
    files_.CutPower();
    files_.Restart();
  }
  void RunUntil(const std::function<bool()>& done) override {
    while (!done()) tasks_.Step();
  }
  void FailNextSync() override { fails_sync_ = true; }
  void DuringNextScan(std::function<void()> then) override { then(); }

 private:
  Prng prng_;
  io::SimEngineImages images_;
  io::SimFileSystem files_;
  io::OsClock clock_;
  RandomScheduler tasks_;
  bool fails_sync_ = false;
  std::unique_ptr<stores::StateStore> store_;
};

}  // namespace

std::unique_ptr<StateWorld> MakeShuffledStateWorld(std::uint64_t seed) {
  return std::make_unique<ShuffledStateWorld>(seed);
}

}  // namespace metasrv::test
