#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/watch/watch_queue.h"
#include "server/api/item_stream.h"
#include "server/api/reply.h"

namespace metasrv::server {

// Serves one Watch stream (grpc-api.md §7). The node pushes changes into its queue, and the client consumes them at its
// own pace.
class WatchCall final : public net::CallHandler, public node::Watcher, public std::enable_shared_from_this<WatchCall> {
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
  [[nodiscard]] bool Push(const node::SharedWatchMessage& message) override;
  void End(node::WatchEnd reason) override;
  [[nodiscard]] std::size_t backlog() const override { return queue_.bytes(); }

 private:
  // net::CallHandler
  void OnWritable() override { SendMore(); }
  void OnOver(bool was_answered) override;

  void SendMore();
  void Send(const node::SharedWatchMessage& message);
  void OnFlushBatch(Batch batch, bool is_last);

  const ApiContext& context_;
  const CallRef call_;
  std::unique_ptr<WatchObserver> observer_;
  const std::function<void()> on_over_;
  node::WatchId id_;
  std::size_t buffer_bytes_ = 0;
  node::WatchQueue queue_;
  std::optional<BatchMaker> initial_flush_;  // builds the initial flush; empty once all of it is sent
  bool is_making_ = false;                   // a batch is being built in the background
};

}  // namespace metasrv::server
