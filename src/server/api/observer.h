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

// Describes a call that has just started. The references are valid only while the call's handler is running.
struct CallStart {
  CallName name;
  const net::ServerCall& call;
  std::string_view login;
  std::size_t request_bytes;
};

// Identifies a call in the events of a CallObserver, which chooses `slot` and `generation`.
struct CallId {
  CallName name = CallName::kOther;  // the name with which the call started
  std::uint16_t slot = 0;
  std::uint32_t generation = 0;  // 0 if the observer keeps no state for this call
};

struct CallOutcome {
  CallKind kind{};
  bool ok = false;
  bool is_stream = false;  // the duration of a stream depends on its client
  Duration took;
  Instant at = {};  // when the call ended
  CallId id = {};
};

// Lets the simulator check one watch on the node's side of the connection. Called on the node's loop.
class WatchObserver {
 public:
  virtual ~WatchObserver() = default;
  virtual void Refused(node::WatchRefusal refusal) = 0;
  // The watch delivers the changes of the entries from `start` on.
  virtual void Began(LogIndex start) = 0;
  // The whole initial flush has been passed to the connection.
  virtual void Flushed() = 0;
  // The next change has been passed to the connection.
  virtual void Sent(const std::string& message) = 0;
  virtual void Ended(node::WatchEnd reason) = 0;
};

// Receives the events of gRPC calls, for metrics, logs and the simulator's checkers. Called on the node's loop.
class CallObserver {
 public:
  virtual ~CallObserver() = default;
  virtual CallId CallStarted(const CallStart& start) = 0;
  // The call reads or watches these keys or prefixes. `name` replaces the name with which the call started.
  virtual void KeysRead(CallId /*id*/, CallName /*name*/, std::span<const std::string> /*keys*/) {}
  virtual void CallEnded(const CallOutcome& outcome) = 0;
  // The call has sent `reply_bytes` bytes. This event may follow CallEnded.
  virtual void Sent(CallId id, std::size_t reply_bytes) = 0;
  virtual void ItemsSent(ItemKind kind, std::size_t count) = 0;
  virtual void ReadFailed() = 0;
  virtual void WriteBegan(CallId id, const pb::Command& command) = 0;
  virtual void WriteEnded(CallId id, const node::Outcome& result) = 0;
  // `call` is answered from `view`.
  virtual void ReadServed(const net::ServerCall& /*call*/, const node::ReadResult& /*view*/) {}
  // `call` exports the node's current log and state. `is_confirmed` says whether the client is told that they contain
  // every acknowledged write.
  virtual void ExportBegan(const net::ServerCall& /*call*/, bool /*is_confirmed*/) {}
  // Returns an observer for the watch that `call` requests, or null.
  [[nodiscard]] virtual std::unique_ptr<WatchObserver> ObserveWatch(const net::ServerCall& /*call*/,
                                                                    const node::WatchSpec& /*spec*/,
                                                                    bool /*has_initial_flush*/) {
    return nullptr;
  }
};

}  // namespace metasrv::server
