#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/watch.h"
#include "server/api/item_stream.h"
#include "server/api/reply.h"

namespace metasrv::server {

// Serves one Watch stream (grpc-api.md §7). It has no queue: it takes changes from the node when the connection can
// send them.
class WatchCall final : public net::CallHandler,
                        public node::Watcher,
                        public node::StateHolder,
                        public std::enable_shared_from_this<WatchCall> {
 public:
  // `on_over` runs when the client has disconnected or the watch has ended. `observer` may be null.
  WatchCall(const ApiContext& context, CallRef call, std::unique_ptr<WatchObserver> observer,
            std::function<void()> on_over);

  // Starts streaming once the node has registered the watch. If `range` is set, its records are sent first, as the
  // initial flush. The response headers are sent only now, so that a client that has received them misses no change
  // (§1.3).
  void Begin(node::WatchStart start, const std::optional<node::KeyRange>& range);

  void OnRefused(node::WatchRefusal refusal);

  // node::Watcher
  void Wake() override { call_->RequestPull(); }
  [[nodiscard]] bool Take(const node::WatchMessage& message) override;
  void End(node::WatchEnd reason) override;
  [[nodiscard]] bool is_flushing() const override { return initial_flush_.has_value(); }

 private:
  // net::CallHandler
  void OnWritable() override { MakeFlushBatch(); }
  void OnPull(std::size_t bytes) override;
  void OnOver(bool was_answered) override;

  // node::StateHolder
  [[nodiscard]] bool HoldsStateForClient() const override;
  void EndForSpace() override;

  void MakeFlushBatch();
  void OnFlushBatch(Batch batch, bool is_last);

  const ApiContext& context_;
  const CallRef call_;
  std::unique_ptr<WatchObserver> observer_;
  const std::function<void()> on_over_;
  node::WatchId id_;
  std::size_t wanted_bytes_ = 0;                   // what the current pull has left
  std::weak_ptr<const std::string> last_message_;  // the message that has filled the connection last
  std::optional<BatchMaker> initial_flush_;        // builds the initial flush; empty once all of it is sent
  bool is_making_ = false;                         // a batch is being built in the background
};

}  // namespace metasrv::server
