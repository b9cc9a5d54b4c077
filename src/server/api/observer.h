#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/time.h"
#include "node/client_api.h"
#include "node/watch.h"

namespace metasrv::net {
class ServerCall;
}  // namespace metasrv::net

namespace metasrv::server {

enum class CallKind : std::uint8_t { kRead, kWrite, kOther };
enum class ItemKind : std::uint8_t { kNone, kGet, kMGet, kList, kWatchInitial, kWatchChange };

// What a call does, whichever gRPC method carries it.
enum class CallName : std::uint8_t { kGet, kMGet, kList, kUpsert, kTransaction, kWatch, kExport, kHandshake, kOther };

[[nodiscard]] constexpr CallKind KindOf(CallName name) {
  if (name == CallName::kGet || name == CallName::kMGet || name == CallName::kList) return CallKind::kRead;
  return name == CallName::kUpsert || name == CallName::kTransaction ? CallKind::kWrite : CallKind::kOther;
}

// Valid while the call's method is running.
struct CallStart {
  CallName name;
  const net::ServerCall& call;
  std::string_view login;
  std::size_t request_bytes;
};

// Ties the events of one call together. The observer chooses the numbers.
struct CallId {
  CallName name = CallName::kOther;  // as the call started
  std::uint16_t slot = 0;
  std::uint32_t generation = 0;  // 0: the observer keeps nothing for this call
};

struct CallOutcome {
  CallKind kind{};
  bool ok = false;
  bool is_stream = false;  // it took as long as its client liked
  Duration took;
  Instant at = {};
  CallId id = {};
};

// Lets the simulator check one watch on the node's side of the connection. Called on the node's loop.
class WatchObserver {
 public:
  virtual ~WatchObserver() = default;
  virtual void Refused(node::WatchRefusal refusal) = 0;
  // The watch delivers the changes of the entries from `start` on.
  virtual void Began(LogIndex start) = 0;
  // The connection has taken the whole initial flush.
  virtual void Flushed() = 0;
  // The node delivers a change. `is_kept` is false if the watch is too slow.
  virtual void Pushed(const node::WatchMessage& message, bool is_kept) = 0;
  // The connection has taken the oldest change.
  virtual void Sent(const node::WatchMessage& message) = 0;
  virtual void Ended(node::WatchEnd reason) = 0;
};

// Hears what becomes of calls, for metrics, logs and judges. Called on the node's loop.
class CallObserver {
 public:
  virtual ~CallObserver() = default;
  virtual CallId CallStarted(const CallStart& start) = 0;
  // The call reads or watches these keys or prefixes. `name` replaces the one that it started with.
  virtual void KeysRead(CallId /*id*/, CallName /*name*/, std::span<const std::string> /*keys*/) {}
  virtual void CallEnded(const CallOutcome& outcome) = 0;
  // May follow CallEnded.
  virtual void Sent(CallId id, std::size_t reply_bytes) = 0;
  virtual void ItemsSent(ItemKind kind, std::size_t count) = 0;
  virtual void ReadFailed() = 0;
  virtual void WriteBegan(CallId id, const pb::Command& command) = 0;
  virtual void WriteEnded(CallId id, const node::Outcome& result) = 0;
  // `call` is answered from `view`.
  virtual void ReadServed(const net::ServerCall& /*call*/, const node::ReadResult& /*view*/) {}
  // `call` gets the node's log and state as they are now. `is_confirmed`: it is told that they lack no write.
  virtual void ExportBegan(const net::ServerCall& /*call*/, bool /*is_confirmed*/) {}
  // `call` asks for a watch. The result may be null.
  [[nodiscard]] virtual std::unique_ptr<WatchObserver> ObserveWatch(const net::ServerCall& /*call*/,
                                                                    const node::WatchSpec& /*spec*/,
                                                                    bool /*has_initial_flush*/) {
    return nullptr;
  }
};

}  // namespace metasrv::server
