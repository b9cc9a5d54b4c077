#include "common/check.h"
#include "sim/actors/workload/api_requests.h"
#include "sim/actors/workload/databend/query_nodes.h"
#include "sim/actors/workload/tokens.h"

namespace metasrv::sim {
namespace {

constexpr int kStatusCallsPerSearch = 3;
constexpr Duration kPauseAfterSearch = Duration::Millis(500);
constexpr Duration kLeaderCheckInterval = Duration::Seconds(5);

// Models Databend's cache, which watches only the leader. At any other node it reads a key, so that the leader hint in
// the response redirects its client. It starts over when its watch ends, or when the node no longer leads in the same
// term.
class LeaderCache final : public QueryNode {
 public:
  using QueryNode::QueryNode;

  void Start() override {
    client_.Restart(NextDraws().Next());
    unready_since_ = context_.world.now();
    Search(kStatusCallsPerSearch);
  }
  void Report(OrdinaryCheck& check) const override {
    if (unready_since_ && !has_stopped())
      check.OnCacheNotReady("the cache of " + name(), *unready_since_, context_.world.now());
  }
  [[nodiscard]] bool IsReady() const override { return !unready_since_; }

 private:
  // `done` receives the term in which the current endpoint leads, or nullopt if it does not lead.
  void AskTerm(std::function<void(std::optional<std::uint64_t> term)> done) {
    client_.Ask({.method = "GetClusterStatus", .messages = {""}}, [done = std::move(done)](const auto& messages) {
      meta::ClusterStatus status;
      if (messages) CHECK(messages->size() == 1 && status.ParseFromString(messages->front()));
      done(status.is_leader() ? std::optional<std::uint64_t>(status.current_term()) : std::nullopt);
    });
  }

  void Search(int status_calls_left) {
    AskTerm([this, status_calls_left](std::optional<std::uint64_t> term) {
      if (term) return Watch(*term);
      if (status_calls_left == 1) return StartOver();
      client_.Ask(ToGetCall("cache"),
                  [this, status_calls_left](const auto& /*messages*/) { Search(status_calls_left - 1); });
    });
  }

  void Watch(std::uint64_t term) {
    meta::WatchRequest request;
    request.set_key(std::string(kKeys));
    request.set_key_end("k0");
    request.set_initial_flush(true);
    client_.Watch(request, {.on_refused = [this](const net::Status& /*status*/) { StartOver(); },
                            .on_begun = [this, term] { CheckLeaderLater(term, search_); },
                            .on_flushed = [this] { OnReady(); },
                            .on_ended = [this] { StartOver(); }});
  }

  void OnReady() {
    context_.probes.Hit(Probe::k_databend_cache_ready);
    unready_since_.reset();
  }

  void CheckLeaderLater(std::uint64_t term, std::uint64_t search) {
    After(kLeaderCheckInterval, [this, term, search] {
      if (search != search_) return;
      AskTerm([this, term, search](std::optional<std::uint64_t> current) {
        if (search != search_) return;
        if (current == term) {
          CheckLeaderLater(term, search);
        } else {
          StartOver();
        }
      });
    });
  }

  void StartOver() {
    ++search_;
    client_.CloseWatch();
    if (!unready_since_) unready_since_ = context_.world.now();
    After(kPauseAfterSearch, [this] { Search(kStatusCallsPerSearch); });
  }

  std::optional<Instant> unready_since_;
  std::uint64_t search_ = 0;  // numbers the searches for the leader, so that a stale check does nothing
};

}  // namespace

std::unique_ptr<QueryNode> MakeCache(const DatabendClient::Context& context, std::uint64_t number) {
  return std::make_unique<LeaderCache>(context, number);
}

}  // namespace metasrv::sim
