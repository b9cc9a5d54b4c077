#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/strong.h"
#include "meta.pb.h"
#include "sm/store.h"

namespace metasrv::node {

// Names a watch of one node in one of its lives.
using WatchId = Strong<struct WatchIdTag>;

// The keys begin <= key < end, compared as bytes.
struct KeyRange {
  std::string begin;
  std::string end;

  [[nodiscard]] bool empty() const { return begin >= end; }
  [[nodiscard]] bool Contains(std::string_view key) const { return begin <= key && key < end; }
  friend auto operator<=>(const KeyRange&, const KeyRange&) = default;
};

// What is watched (grpc-api.md §7.1, §7.2).
struct WatchSpec {
  KeyRange range;
  meta::WatchRequest::FilterType filter = meta::WatchRequest::ALL;

  friend auto operator<=>(const WatchSpec&, const WatchSpec&) = default;
};

// The range of a request may be empty, which is an error.
[[nodiscard]] WatchSpec ToWatchSpec(const meta::WatchRequest& request);

// The filter lets changes through that leave a record, or that leave none. Unknown filters pass everything.
[[nodiscard]] bool Passes(meta::WatchRequest::FilterType filter, bool leaves_record);

// A serialized meta.WatchResponse, which is encoded once for all watches that get it.
using WatchMessage = std::shared_ptr<const std::string>;

// Why a watch ended. Nothing was left out before the end; what comes after it is not told.
enum class WatchEnd : std::uint8_t {
  kCancelled,      // by the watcher
  kTooSlow,        // it lags by more than its buffer, and does not catch up
  kNoMemory,       // all watches together lag by more than the memory limit, and this one most
  kNoSpace,        // it keeps a snapshot of the state without reading, and the disk is short of space
  kStateReplaced,  // a snapshot was installed: what it changed is not known one by one
  kStateWrong,     // the node's state is known to be wrong
  kOutOfTouch,     // no leader confirms the node's reads
  kBehind,         // the node does not get the leader's entries
  kStopped,        // the node is stopping
};

// Who watches. Called on the node's loop; must be quick and must not call the node.
class Watcher {
 public:
  virtual ~Watcher() = default;
  // Changes wait for the watcher, which asks for them with Node::FeedWatch whenever it can send.
  virtual void Wake() = 0;
  // Takes the next change, during Node::FeedWatch. Returns false if it can send no more at present. The watcher must
  // then ask again when it has sent this change, without a Wake.
  [[nodiscard]] virtual bool Take(const WatchMessage& message) = 0;
  // The last call.
  virtual void End(WatchEnd reason) = 0;
  // Returns whether the watcher is still sending its initial flush, during which it is never too slow.
  [[nodiscard]] virtual bool is_flushing() const = 0;
};

// A watch that has begun: `state` is the node's state at that moment, and the watcher gets exactly the changes of the
// entries from `applied_end` on.
struct WatchStart {
  WatchId id;
  std::shared_ptr<const sm::Snapshot> state;
  LogIndex applied_end;
};

enum class WatchRefusal : std::uint8_t {
  kTooMany,     // the node's limit
  kOff,         // switched off by the operator
  kStateWrong,  // the node's state is known to be wrong
  kOutOfTouch,  // these three: its read has failed
  kBehind,
  kBusy,
  kStopped,  // the node is stopping
};

using WatchDone = std::move_only_function<void(std::expected<WatchStart, WatchRefusal>)>;

}  // namespace metasrv::node
