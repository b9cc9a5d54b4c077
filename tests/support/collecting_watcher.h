#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <vector>

#include "io/event_loop.h"
#include "io/lifetime.h"
#include "node/node.h"

namespace metasrv::test {

// A watcher that takes its changes as a connection does: after a Wake, and not while it is paused.
class CollectingWatcher final : public node::Watcher {
 public:
  // Requests a watch. `start` is set once it has begun.
  static std::shared_ptr<CollectingWatcher> Request(node::Node& node, io::EventLoop& loop,
                                                    const node::WatchSpec& spec) {
    auto watcher = std::make_shared<CollectingWatcher>(node, loop);
    node.Watch(spec, watcher, [watcher](auto started) { watcher->start = std::move(started).value(); });
    return watcher;
  }

  CollectingWatcher(node::Node& node, io::EventLoop& loop) : node_(node), loop_(loop) {}

  // Lets the watcher take `count` more messages, after which it pauses.
  void Allow(std::size_t count) {
    allowed_ = count;
    Wake();
  }

  void Wake() override {
    loop_.Post(lifetime_.Guard([this] {
      if (allowed_ > 0 && !end) node_.FeedWatch(start.value().id);
    }));
  }
  [[nodiscard]] bool Take(const node::WatchMessage& message) override {
    EXPECT_TRUE(messages.emplace_back().ParseFromString(*message));
    return --allowed_ > 0;
  }
  void End(node::WatchEnd reason) override { end = reason; }
  [[nodiscard]] bool is_flushing() const override { return false; }

  std::optional<node::WatchStart> start;
  std::vector<meta::WatchResponse> messages;
  std::optional<node::WatchEnd> end;

 private:
  node::Node& node_;
  io::EventLoop& loop_;
  std::size_t allowed_ = SIZE_MAX;
  io::Lifetime lifetime_;
};

}  // namespace metasrv::test
