// Tests the faults that the simulated bucket injects.
#include "io/sim/bucket/sim_bucket.h"

#include <set>

#include "io/sim/sim_clock.h"
#include "io/sim/sim_machine.h"
#include "tests/io/object_store_contract.h"

namespace metasrv::io {
namespace {

constexpr std::uint32_t kEveryCall = 1'000'000;  // a probability of 1, in parts per million
constexpr NodeId kClient(1);

struct BucketClient {
  explicit BucketClient(const BucketFaults& faults, std::uint64_t seed = 1) : world(seed), bucket(world, faults) {
    machine.PowerOn();
    store = bucket.Connect(kClient, machine.disk().files());
    worker = machine.disk().Start("archive");
    bucket.SetObserver({.on_put = [this](const std::string& name, std::string_view) { changes.push_back("+" + name); },
                        .on_delete = [this](const std::string& name) { changes.push_back("-" + name); }});
  }

  void PutInJob(const std::string& name) {
    worker->Add([this, name] {
      machine.loop().Post([this, succeeded = store->Put(name, "x").has_value()] { answers.push_back(succeeded); });
    });
  }

  World world;
  SimNetwork network{world, {}};
  SimMachine machine{world, network, kClient, {"n1", 1}, {}};
  SimBucket bucket;
  ObjectNames changes;
  std::vector<bool> answers;
  std::unique_ptr<ObjectStore> store;
  std::unique_ptr<Worker> worker;
};

TEST(SimulatedBucket, ACallDelaysTheAnswerAndTheNextJob) {
  BucketClient client({.latency_min = Duration::Seconds(2), .latency_max = Duration::Seconds(2)});
  client.PutInJob("a");
  client.PutInJob("b");
  client.world.RunFor(Duration::Seconds(1));
  EXPECT_EQ(client.changes, ObjectNames{"+a"});
  EXPECT_EQ(client.answers.size(), 0U);
  client.world.RunFor(Duration::Seconds(2));
  EXPECT_EQ(client.answers.size(), 1U);
  client.world.RunFor(Duration::Seconds(2));
  EXPECT_EQ(client.answers, (std::vector{true, true}));
  EXPECT_EQ(client.bucket.objects().at("b").modified.value().value() / 1000, SimClock::kWallEpochMillis / 1000 + 2);
}

TEST(SimulatedBucket, EachFaultHasItsAnswerAndItsEffects) {
  struct Case {
    BucketFaults faults;
    bool succeeds;
    std::size_t effects;
  };
  for (const Case& c : {Case{{.fail_ppm = kEveryCall}, false, 0}, Case{{.lose_answer_ppm = kEveryCall}, false, 1},
                        Case{{.late_ppm = kEveryCall}, false, 1}, Case{{.repeat_ppm = kEveryCall}, true, 2}}) {
    BucketClient client(c.faults);
    client.PutInJob("a");
    client.world.RunFor(Duration::Seconds(60));
    EXPECT_EQ(client.answers, std::vector{c.succeeds});
    EXPECT_EQ(client.changes, ObjectNames(c.effects, "+a"));
  }
}

TEST(SimulatedBucket, TheFaultsOfANodeOverrideThoseOfTheBucketUntilTheyAreCleared) {
  BucketClient client({});
  client.bucket.SetFaults(kClient, BucketFaults{.stall_ppm = kEveryCall, .stall_max = Duration::Seconds(1000)});
  client.PutInJob("a");
  client.world.RunFor(Duration::Seconds(1));
  EXPECT_EQ(client.answers.size(), 0U);
  client.world.RunFor(Duration::Seconds(1000));
  client.bucket.ClearFaults();
  client.PutInJob("b");
  client.world.RunFor(Duration::Seconds(1));
  EXPECT_EQ(client.answers.size(), 2U);
}

TEST(SimulatedBucket, ALateWriteOutlivesItsNodeAndUndoesADeletion) {
  BucketClient client({.late_ppm = kEveryCall});
  ASSERT_TRUE(Succeeds(client.bucket.Connect()->Put("a", "x")));
  EXPECT_FALSE(client.store->Put("a", "x"));
  client.machine.Crash();
  ASSERT_TRUE(Succeeds(client.bucket.Connect()->Delete("a")));
  EXPECT_EQ(client.bucket.delayed_count(), 1U);
  client.world.RunFor(Duration::Seconds(60));
  EXPECT_EQ(client.changes, (ObjectNames{"+a", "-a", "+a"}));
}

TEST(SimulatedBucket, ACrashEndsAJobAfterAnyOfItsCalls) {
  std::set<std::size_t> outcomes;
  for (std::uint64_t seed = 0; seed < 64; ++seed) {
    BucketClient client({}, seed);
    client.worker->Add([&] {
      for (const char* name : {"a", "b", "c"}) client.answers.push_back(client.store->Put(name, "x").has_value());
    });
    client.machine.Crash();
    client.worker.reset();
    outcomes.insert(client.changes.size());
  }
  EXPECT_EQ(outcomes, (std::set<std::size_t>{0, 1, 2, 3}));
}

}  // namespace
}  // namespace metasrv::io
