#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "node/watch/watch_queue.h"
#include "server/api/item_stream.h"
#include "server/api/reply.h"

namespace metasrv::server {

// One watch between the node, which fills its buffer, and its client, which takes messages at its own pace (grpc-api.md
// §7).
class WatchCall final : public net::CallHandler, public node::Watcher, public std::enable_shared_from_this<WatchCall> {
 public:
  // `on_over` runs when the client has gone or the watch has ended. `observer` may be null.
  WatchCall(const ApiContext& context, CallRef call, std::unique_ptr<WatchObserver> observer,
            std::function<void()> on_over);

  // The watch has begun; the client gets the records of `range` first, if there is one. Only now does the head leave:
  // whoever has it misses nothing (§1.3).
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
  void TakeRecords(Batch batch, bool is_last);

  const ApiContext& context_;
  const CallRef call_;
  std::unique_ptr<WatchObserver> observer_;
  const std::function<void()> on_over_;
  node::WatchId id_;
  std::size_t buffer_bytes_ = 0;
  node::WatchQueue queue_;
  std::optional<BatchMaker> records_;  // of the first state, until the client has all of them
  bool is_making_ = false;
};

}  // namespace metasrv::server
