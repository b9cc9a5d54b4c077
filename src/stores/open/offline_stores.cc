#include "stores/open/offline_stores.h"

#include <utility>

#include "common/result.h"

namespace metasrv::stores {

io::Result<std::unique_ptr<OfflineStores>> OfflineStores::Open(const Backend& backend, const DataPaths& paths) {
  auto stores = std::make_unique<OfflineStores>();
  ASSIGN_OR_RETURN(stores->log_, backend.OpenLog(paths, LogUse::kWrite, stores->loop_));
  ASSIGN_OR_RETURN(stores->state_, backend.OpenState(paths, {.writes_may_block = true}, stores->loop_));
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
