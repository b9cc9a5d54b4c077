#include "process/real_archive.h"

#include <algorithm>
#include <utility>

#include "client/memory_limit.h"
#include "io/objects/open.h"
#include "io/real/rocks/rocks_engine.h"
#include "process/real_backend.h"
#include "stores/waiting_loop.h"

namespace metasrv {
namespace {

constexpr std::uint64_t kScratchTableBytesMax = std::uint64_t{128} << 20U;
constexpr std::uint64_t kScratchMemoryShare = 16;

// A replay looks up every record that it replaces. Larger row tables make fewer files for each lookup to search.
stores::Backend ScratchBackend() {
  const client::SystemMemory memory = client::ReadSystemMemory();
  const std::uint64_t memory_bytes = memory.limit ? memory.limit->bytes : memory.ram_bytes;
  stores::Backend backend = RealBackend();
  backend.table_bytes =
      std::clamp<std::uint64_t>(memory_bytes / kScratchMemoryShare, backend.table_bytes, kScratchTableBytesMax);
  backend.open_engine = [table_bytes = backend.table_bytes](const std::string& directory, bool /*read_only*/) {
    return io::OpenRocksEngine(
        {.directory = directory, .block_cache_bytes = std::size_t{32} << 20U, .table_bytes = table_bytes});
  };
  return backend;
}

class RealScratchStore final : public ctl::ScratchStore {
 public:
  static io::Result<std::unique_ptr<ctl::ScratchStore>> Open(const std::string& directory) {
    auto scratch = std::make_unique<RealScratchStore>();
    const io::DataPaths paths(directory);
    if (auto created = io::CreateLayout(scratch->backend_.files, paths); !created) {
      return std::unexpected(created.error());
    }
    auto state = scratch->backend_.OpenState(paths, {.writes_may_block = true}, scratch->loop_);
    if (!state) return std::unexpected(state.error());
    scratch->state_ = *std::move(state);
    return scratch;
  }

  sm::Store& store() override { return *state_; }
  void WaitUntil(const std::function<bool()>& is_done) override {
    loop_.RunReady();
    loop_.WaitUntil(is_done);
  }
  io::Error failure() const override { return state_->failure().value_or(io::Error{}); }

 private:
  const stores::Backend backend_ = ScratchBackend();
  stores::WaitingLoop loop_;
  std::unique_ptr<io::StateStore> state_;
};

}  // namespace

ctl::ArchiveBackend RealArchiveBackend() {
  return {
      .open_store =
          [](const std::string& url) { return io::OpenObjectStore(url, RealBackend().files, io::ObjectAccess::kRead); },
      .open_scratch = RealScratchStore::Open};
}

}  // namespace metasrv
