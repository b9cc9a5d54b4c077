#include <cerrno>
#include <thread>

#include "common/check.h"
#include "io/files.h"
#include "io/real/posix/posix_file_system.h"
#include "io/real/posix/thread_workers.h"
#include "stores/log/segment_log.h"
#include "tests/io/log_world.h"
#include "tests/support/faulty_files.h"
#include "tests/support/pump_loop.h"
#include "tests/support/temp_dir.h"

namespace metasrv::test {
namespace {

// Runs the segment log on real files and threads. A crash only kills the process, so the page cache survives it.
class SegmentLogWorld final : public LogWorld {
 public:
  explicit SegmentLogWorld(std::uint64_t seed) : prng_(seed), segment_bytes_(prng_.Between(2, 16) << 12U) {}

  std::expected<void, io::Error> Open() override {
    CHECK(store_ == nullptr);
    files_.SetInterceptor({});
    // The segment files are small so that the log recycles them often.
    auto opened = stores::OpenSegmentLog({.directory = dir_.path(), .segment_bytes = segment_bytes_},
                                         {files_, io::ThreadWorkers(), loop_.clock(), loop_, prng_.Next()});
    if (!opened) return std::unexpected(opened.error());
    store_ = *std::move(opened);
    return {};
  }
  io::LogStore& store() override { return *store_; }
  void Close() override {
    store_.reset();
    loop_.Clear();
  }
  void Crash() override {
    files_.SetInterceptor([](io::FileCall, const std::string&) { return io::CallFault{.halts = true}; });
    Close();
  }
  void RunUntil(const std::function<bool()>& done) override { loop_.RunUntil(done); }

  void FailNextSync() override {
    files_.SetInterceptor([has_struck = false](io::FileCall call, const std::string& path) mutable {
      const bool strikes = call == io::FileCall::kWrite && path.ends_with(".wal") && !has_struck;
      if (strikes) has_struck = true;
      return io::CallFault{.error = strikes ? EIO : 0};
    });
  }
  void SetFull(bool full) override {
    files_.SetFreeBytes(full ? std::optional<std::uint64_t>(0) : std::nullopt);
    while ((store_->FreeBytes() == 0) != full) std::this_thread::yield();
  }
  void Damage() override { FlipLastBitOfEachFile(io::PosixFileSystem(), dir_.path()); }

 private:
  TempDir dir_;
  Prng prng_;
  std::uint64_t segment_bytes_;
  PumpLoop loop_;
  FaultyFiles files_{io::PosixFileSystem()};
  std::unique_ptr<io::LogStore> store_;
};

}  // namespace

void FlipLastBitOfEachFile(io::FileSystem& files, const std::string& directory) {
  const std::vector<std::string> names = files.List(directory).value();
  for (const std::string& name : names) {
    const std::string path = io::JoinPath(directory, name);
    std::string bytes = io::ReadFile(files, path, std::size_t{1} << 20U).value();
    if (const std::size_t last = bytes.find_last_not_of('\0'); last != std::string::npos) bytes[last] ^= 4;
    CHECK(io::ReplaceFile(files, path, bytes).has_value());
  }
}

std::unique_ptr<LogWorld> MakeSegmentLogWorld(std::uint64_t seed) { return std::make_unique<SegmentLogWorld>(seed); }

}  // namespace metasrv::test
