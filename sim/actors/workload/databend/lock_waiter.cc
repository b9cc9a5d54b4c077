#include <algorithm>

#include "sim/actors/workload/api_requests.h"
#include "sim/actors/workload/databend/query_nodes.h"

namespace metasrv::sim {
namespace {

constexpr const char* kLockKey = "lock/1";
constexpr std::uint64_t kLockHeldMaxMs = 3000;
constexpr Duration kPauseAfterFailedWait = Duration::Millis(200);

// Models a statement that waits for a table lock. It lists the lock's holders, watches its predecessor's key, and reads
// that key in case it was deleted meanwhile. When the watch ends, the statement opens the next one at once. The
// statement fails unless each watch gets its response headers.
class LockWaiter final : public QueryNode {
 public:
  using QueryNode::QueryNode;

  void Start() override {
    Prng prng = NextDraws();
    client_.Restart(prng.Next());
    granted_at_ = context_.world.now() + Millis(prng.Below(kLockHeldMaxMs));
    meta::KvListRequest holders;
    holders.set_prefix("lock/");
    client_.Ask({.method = "KvList", .messages = {holders.SerializeAsString()}}, [this](const auto& messages) {
      if (!messages) return Fail();
      Watch();
    });
  }

 private:
  enum class State : std::uint8_t { kIdle, kReading, kReadingAfterEnd, kWaiting };

  void Watch() {
    state_ = State::kIdle;
    meta::WatchRequest request;
    request.set_key(kLockKey);
    request.set_filter_type(meta::WatchRequest::DELETE);
    client_.Watch(request, {.on_refused = [this](const net::Status& status) { OnRefused(status); },
                            .on_begun = [this] { Read(); },
                            .on_flushed = [] {},
                            .on_ended = [this] { OnEnded(); }});
  }

  void OnRefused(const net::Status& status) {
    if (context_.check != nullptr) context_.check->OnCallFailed("the watch for the lock of " + name(), status);
    Fail();
  }

  void Read() {
    state_ = State::kReading;
    client_.Ask(ToGetCall(kLockKey), [this](const auto& messages) {
      if (!messages) return Fail();
      if (state_ == State::kReadingAfterEnd) return Watch();
      Wait();
    });
  }

  void Wait() {
    state_ = State::kWaiting;
    After(std::max(granted_at_ - context_.world.now(), Duration()), [this, wait = ++waits_] {
      if (state_ != State::kWaiting || wait != waits_) return;
      state_ = State::kIdle;
      client_.CloseWatch();
      Start();
    });
  }

  // If a read is in progress, the statement notices the end of the watch only after that read.
  void OnEnded() {
    context_.probes.Hit(Probe::k_databend_lock_rewatched);
    if (state_ == State::kWaiting) return Watch();
    state_ = State::kReadingAfterEnd;
  }

  void Fail() {
    state_ = State::kIdle;
    client_.CloseWatch();
    After(kPauseAfterFailedWait, [this] { Start(); });
  }

  State state_ = State::kIdle;
  Instant granted_at_;
  std::uint64_t waits_ = 0;
};

}  // namespace

std::unique_ptr<QueryNode> MakeLockWaiter(const DatabendClient::Context& context, std::uint64_t number) {
  return std::make_unique<LockWaiter>(context, number);
}

}  // namespace metasrv::sim
