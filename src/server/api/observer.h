#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "common/time.h"
#include "node/client_api.h"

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
  // `call` is told what changes from this entry on.
  virtual void WatchBegan(const net::ServerCall& /*call*/, LogIndex /*start*/) {}
};

}  // namespace metasrv::server
