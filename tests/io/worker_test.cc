// Tests the contract of io::Worker on real threads, on the simulated disk and on InlineWorkers.
#include "io/worker.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "io/real/posix/thread_workers.h"
#include "io/sim/disk/inline_workers.h"
#include "io/sim/disk/sim_disk.h"

namespace metasrv::io {
namespace {

class WorkerContract : public testing::TestWithParam<std::size_t> {
 protected:
  WorkerContract() { disk_.BeginProcess(world_.StartLife(NodeId(1))); }
  std::unique_ptr<Worker> Start() {
    const std::array<Workers*, 3> kinds = {&ThreadWorkers(), &disk_, &inline_};
    return kinds.at(GetParam())->Start("test");
  }

  World world_{1};
  SimDisk disk_{world_, NodeId(1)};
  InlineWorkers inline_;
  std::vector<int> ran_;
};

TEST_P(WorkerContract, JobsRunInOrderAndAreDoneWhenTheWaitEnds) {
  const auto worker = Start();
  for (int i = 0; i < 3; ++i) worker->Add([this, i] { ran_.push_back(i); });
  worker->WaitForJobs(0);
  EXPECT_EQ(ran_, (std::vector{0, 1, 2}));
}

TEST_P(WorkerContract, TheDestructorRunsThePendingJobsAndThoseThatTheyAdd) {
  auto worker = Start();
  worker->Add([this, &self = *worker] {
    self.Add([this] { ran_.push_back(2); });
    ran_.push_back(1);
  });
  worker.reset();
  EXPECT_EQ(ran_, (std::vector{1, 2}));
}

INSTANTIATE_TEST_SUITE_P(All, WorkerContract, testing::Values(0, 1, 2));

}  // namespace
}  // namespace metasrv::io
