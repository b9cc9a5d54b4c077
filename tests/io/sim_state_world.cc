#include "common/check.h"
#include "io/sim/disk/sim_engine.h"
#include "io/sim/sim_machine.h"
#include "stores/state/state_store.h"
#include "tests/io/state_world.h"

namespace metasrv::test {
namespace {

class SimStateWorld final : public StateWorld {
 public:
  explicit SimStateWorld(std::uint64_t seed)
      : world_(seed), network_(world_), machine_(world_, network_, NodeId(1), Endpoint{.host = "n1", .port = 1}) {}

  std::expected<void, io::Error> Open() override {
    machine_.PowerOn();
    io::SimFileSystem& files = machine_.disk().files();
    auto engine = io::SimEngine::Open({.directory = "/state", .seed = world_.event_count()}, images_, files);
    if (!engine) return std::unexpected(engine.error());
    auto opened = stores::StateStore::Open({.table_bytes = std::size_t{16} << 10U}, *std::move(engine),
                                           {files, machine_.disk(), machine_.clock(), machine_.loop(), 0});
    if (!opened) return std::unexpected(opened.error());
    store_ = *std::move(opened);
    return {};
  }
  sm::Store& store() override { return *store_; }
  void Close() override {
    machine_.Shutdown();
    store_.reset();
  }
  void Crash() override {
    machine_.Crash();
    store_.reset();
  }
  void RunUntil(const std::function<bool()>& done) override {
    while (!done()) CHECK(world_.StepOne());
  }
  void FailNextSync() override { machine_.disk().FailNext(io::DiskPart::kState); }
  void DuringNextScan(std::function<void()> then) override { then(); }

 private:
  io::World world_;
  io::SimNetwork network_;
  io::SimMachine machine_;
  io::SimEngineImages images_;
  std::unique_ptr<stores::StateStore> store_;
};

}  // namespace

std::unique_ptr<StateWorld> MakeSimStateWorld(std::uint64_t seed) { return std::make_unique<SimStateWorld>(seed); }

}  // namespace metasrv::test
