#include "stores/offline_stores.h"

#include <utility>

namespace metasrv::stores {

io::Result<std::unique_ptr<OfflineStores>> OfflineStores::Open(const Backend& backend, const io::DataPaths& paths,
                                                               io::LogUse use) {
  auto stores = std::make_unique<OfflineStores>();
  auto log = backend.OpenLog(paths, use, stores->loop_);
  if (!log) return std::unexpected(log.error());
  auto state =
      backend.OpenState(paths, {.read_only = use == io::LogUse::kRead, .writes_may_block = true}, stores->loop_);
  if (!state) return std::unexpected(state.error());
  stores->log_ = std::move(*log);
  stores->state_ = std::move(*state);
  return stores;
}

io::Result<void> OfflineStores::WriteAndSync(io::LogBatch last) {
  io::Result<void> result;
  bool done = false;
  log_->Write(std::move(last), [&](io::Result<void> written) {
    result = std::move(written);
    state_->Flush([&](bool ok) {
      if (!ok && result) result = std::unexpected(state_failure());
      done = true;
    });
  });
  loop_.WaitUntil([&] { return done; });
  return result;
}

}  // namespace metasrv::stores
