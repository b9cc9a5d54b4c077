#include "sim/actors/workload/simple_client.h"

#include <memory>
#include <utility>

#include "common/check.h"
#include "sim/actors/workload/api_requests.h"
#include "sim/cluster/cluster.h"

namespace metasrv::sim {
namespace {

constexpr int kSimpleClientTries = 3;

// Cancels its watch as soon as the watch has begun.
struct BriefWatch final : net::AnswerHandler {
  void OnHead() override { call.lock()->Cancel(); }
  void OnMessage(std::string_view /*message*/) override {}
  void OnEnd(const net::CallEnd& /*end*/) override { done(); }

  std::weak_ptr<net::ClientCall> call;
  std::function<void()> done;
};

}  // namespace

SimpleClient::SimpleClient(io::World& world, const RunOptions& options, Cluster& cluster)
    : cluster_(cluster), api_(world, cluster.streams(), options) {}

void SimpleClient::Write(NodeId node, const pb::Command& command, std::function<void(bool)> done) {
  Ask(node, ToCall(0, command), kSimpleClientTries,
      [command, done = std::move(done)](const auto& end, const auto& messages) {
        done(ToWriteEnd(command, false, end, messages).result.ok());
      });
}

void SimpleClient::Get(NodeId node, const std::string& key, std::function<void(std::optional<bool>)> done) {
  Ask(node, ToGetCall(key), kSimpleClientTries, [done = std::move(done)](const auto& end, const auto& messages) {
    if (!end.status.ok()) return done(std::nullopt);
    meta::StreamItem item;
    CHECK(messages.size() == 1 && item.ParseFromString(messages.front()));
    done(item.has_value());
  });
}

void SimpleClient::BeginWatch(NodeId node, std::function<void()> done) {
  meta::WatchRequest request;
  request.set_key("never written");
  const auto watch = std::make_shared<BriefWatch>();
  watch->done = std::move(done);
  api_.Open(node, {.method = "Watch", .messages = {request.SerializeAsString()}}, watch,
            [watch](const std::shared_ptr<net::ClientCall>& call) { watch->call = call; });
}

void SimpleClient::Ask(NodeId node, ApiCall call, int tries_left, ApiClients::Answered done) {
  call.operation = cluster_.NewOperation();
  api_.Ask(node, call, [this, node, call, tries_left, done = std::move(done)](const auto& end, const auto& messages) {
    const bool is_answered = end.is_from_server && end.status.code != net::Code::kUnauthenticated;
    if (is_answered || tries_left == 1) return done(end, messages);
    Ask(node, call, tries_left - 1, done);
  });
}

}  // namespace metasrv::sim
