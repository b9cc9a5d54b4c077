#include "ctl/cli/tool_store/tool_store.h"

#include <utility>

#include "ctl/cli/tool_store/prefetching_store.h"
#include "ctl/cli/tool_store/retrying_store.h"

namespace metasrv::ctl {

namespace {

struct StoreStack {
  StoreStack(std::unique_ptr<io::ObjectStore> inner, std::ostream& warnings)
      : store(std::move(inner)), prefetching(*store), retrying(prefetching, warnings) {}
  // Cancels the prefetches that may still be waiting for the network.
  ~StoreStack() { store->Cancel(); }
  StoreStack(const StoreStack&) = delete;
  StoreStack& operator=(const StoreStack&) = delete;

  const std::unique_ptr<io::ObjectStore> store;
  PrefetchingStore prefetching;
  RetryingStore retrying;
};

// Owns a StoreStack, and forwards every call to its top layer.
class ToolStore final : public StoreDecorator {
 public:
  explicit ToolStore(std::unique_ptr<StoreStack> stack)
      : StoreDecorator(static_cast<io::ObjectStore&>(stack->retrying)), stack_(std::move(stack)) {}

 private:
  const std::unique_ptr<StoreStack> stack_;
};

}  // namespace

std::unique_ptr<io::ObjectStore> WithPrefetchAndRetries(std::unique_ptr<io::ObjectStore> store,
                                                        std::ostream& warnings) {
  return std::make_unique<ToolStore>(std::make_unique<StoreStack>(std::move(store), warnings));
}

}  // namespace metasrv::ctl
