#include "common/check.h"
#include "io/sim/sim_machine.h"
#include "stores/log/segment_log.h"
#include "tests/io/log_world.h"

namespace metasrv::test {
namespace {

class SimLogWorld final : public LogWorld {
 public:
  explicit SimLogWorld(std::uint64_t seed)
      : prng_(seed),
        segment_bytes_(prng_.Between(2, 16) << 12U),
        world_(seed),
        network_(world_),
        machine_(world_, network_, NodeId(1), Endpoint{.host = "n1", .port = 1}, {.disk = {.short_ppm = 100'000}}) {}

  std::expected<void, io::Error> Open() override {
    machine_.PowerOn();
    auto opened = stores::OpenSegmentLog(
        {.directory = "/log", .segment_bytes = segment_bytes_},
        {machine_.disk().files(), machine_.disk(), machine_.clock(), machine_.loop(), prng_.Next()});
    if (!opened) return std::unexpected(opened.error());
    store_ = *std::move(opened);
    return {};
  }
  io::LogStore& store() override { return *store_; }
  void Close() override {
    machine_.Shutdown();
    store_.reset();
  }
  void Crash() override {
    world_.RunFor(Duration());  // the write begins
    machine_.Crash();
    store_.reset();
  }
  void RunUntil(const std::function<bool()>& done) override {
    while (!done()) CHECK(world_.StepOne());
  }

  void FailNextSync() override { machine_.disk().FailNext(io::DiskPart::kLog); }
  void SetFull(bool full) override {
    machine_.disk().SetFreeBytes(full ? 0 : UINT64_MAX);
    while ((store_->FreeBytes() == 0) != full) world_.RunFor(Duration::Millis(10));
  }
  void Damage() override { FlipLastBitOfEachFile(machine_.disk().files(), "/log"); }

 private:
  Prng prng_;
  std::uint64_t segment_bytes_;
  io::World world_;
  io::SimNetwork network_;
  io::SimMachine machine_;
  std::unique_ptr<io::LogStore> store_;
};

}  // namespace

std::unique_ptr<LogWorld> MakeSimLogWorld(std::uint64_t seed) { return std::make_unique<SimLogWorld>(seed); }

}  // namespace metasrv::test
