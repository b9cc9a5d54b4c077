#include <thread>

#include "common/check.h"
#include "io/real/rocks/rocks_engine.h"
#include "tests/io/state_world.h"
#include "tests/support/lying_fs.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

class RocksStateWorld final : public StateWorld {
 public:
  explicit RocksStateWorld(std::uint64_t seed)
      : prng_(seed),
        keep_(seed % 2 == 0 ? LyingFs::Keep::kNothing : LyingFs::Keep::kPrefix),
        disk_(std::make_shared<LyingFs>(dir_ / "graveyard")),
        env_(NewEnvOver(disk_)) {}

  std::expected<void, io::Error> Open() override {
    CHECK(store_ == nullptr);
    io::RocksStateOptions options;
    options.directory = dir_ / "state";
    options.env = env_.get();
    options.table_bytes = std::size_t{16} << 10U;              // small, so that tables become files by themselves, too
    options.reclaim_interval = std::chrono::milliseconds(20);  // so that compactions run beside the tests
    auto opened = io::OpenRocksState(options, loop_);
    if (!opened) return std::unexpected(opened.error());
    store_ = *std::move(opened);
    return {};
  }
  sm::Store& store() override { return *store_; }
  void Close() override {
    store_.reset();
    loop_.Clear();
  }
  void Crash() override {
    disk_->PowerOff();
    Close();
    disk_->PowerOn(prng_, keep_);
  }
  void RunUntil(const std::function<bool()>& done) override { loop_.RunUntil(done); }
  void FailNextSync() override { disk_->FailNextSync(".sst"); }
  // The compactor reads files at any time, so only a read of the scanning thread runs the hook.
  void DuringNextScan(std::function<void()> then) override {
    disk_->AtNextRead(std::move(then), std::this_thread::get_id());
  }

 private:
  TempDir dir_;
  Prng prng_;
  LyingFs::Keep keep_;
  std::shared_ptr<LyingFs> disk_;
  std::unique_ptr<rocksdb::Env> env_;
  PumpLoop loop_;
  std::unique_ptr<stores::StateStore> store_;
};

}  // namespace

std::unique_ptr<StateWorld> MakeRocksStateWorld(std::uint64_t seed) { return std::make_unique<RocksStateWorld>(seed); }

}  // namespace metasrv::test
