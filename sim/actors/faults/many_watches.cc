#include <memory>

#include "sim/actors/faults/framework/fault.h"
#include "sim/actors/workload/api_clients.h"

namespace metasrv::sim {
namespace {

constexpr Property kWatchesAreLimited = {"a connection has its share of watches",
                                         "A connection gets `watch.streams_per_connection_max` watches, and no more.",
                                         "docs/reference/config-and-cli.md"};

class ManyWatches final : public Fault {
 public:
  using Fault::Fault;
  void Strike() override {
    const NodeId node = tools_.DrawNode();
    if (!cluster_.Ready(node)) return;
    tools_.Hit();
    client_ = std::make_unique<ApiClients>(world_, cluster_.streams(), options_);
    counts_ = {};
    meta::WatchRequest request;
    request.set_key("none");
    // Headers prove that a watch has begun only if it has an initial flush.
    request.set_initial_flush(true);
    for (std::size_t i = 0; i <= kApiWatchesMax; ++i) {
      client_->Open(node, {.method = "Watch", .messages = {request.SerializeAsString()}},
                    std::make_shared<Answer>(*this));
    }
  }
  void End() override { client_.reset(); }

 private:
  struct Counts {
    std::size_t begun = 0;
    std::size_t ended = 0;
    std::size_t refused = 0;
  };
  struct Answer final : net::AnswerHandler {
    explicit Answer(ManyWatches& fault) : owner(fault) {}
    void OnHead() override {
      ++owner.counts_.begun;
      if (owner.counts_.begun > kApiWatchesMax && owner.counts_.ended == 0) Broken("one more has begun");
    }
    void OnMessage(std::string_view /*message*/) override {}
    void OnEnd(const net::CallEnd& end) override {
      ++owner.counts_.ended;
      if (!end.status.text.contains("streams_per_connection_max")) return;
      ++owner.counts_.refused;
      if (owner.counts_.refused > 1) Broken("two are refused");
    }
    void Broken(const char* what) const { owner.tools_.Broken(kWatchesAreLimited, what); }
    ManyWatches& owner;
  };

  Counts counts_;
  std::unique_ptr<ApiClients> client_;
};

}  // namespace

extern const FaultKind k_many_watches = {
    .name = "many_watches",
    .group = FaultGroup::kOperators,
    .line = "a client opens more watches on one connection than it may",
    .options = {EveryMs("many_watches_every_ms", 50'000, 1000, 3000)},
    .make = Make<ManyWatches>,
};

}  // namespace metasrv::sim
