#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/time.h"
#include "io/clock.h"
#include "io/event_loop.h"
#include "io/stream.h"
#include "net/limit.h"
#include "net/session.h"

namespace metasrv::rpc {

class Port;

// Tracks the accepted connections of all ports of a process, so that an idle one can be closed when no more fit. Used
// only on the event loop.
class Connections {
 public:
  // Closes the connection that has been idle for longest. One that has carried a request must have been idle for
  // `working_idle_min`. Returns false if there is no such connection.
  bool EvictIdle(Duration working_idle_min = {});
  [[nodiscard]] std::size_t open() const { return open_; }

 private:
  friend class Port;
  struct Idle {
    Port* port;
    std::uint64_t connection;
    Instant since;
  };
  void Join(Port& port) { ports_.push_back(&port); }
  void Leave(Port& port);
  void CollectIdle(Duration working_idle_min);

  std::vector<Port*> ports_;
  std::size_t open_ = 0;
  std::vector<Idle> idle_;  // eviction candidates from the last CollectIdle, the longest-idle last
};

struct PortOptions {
  // When the process has this many connections, each new one evicts an idle one, or is turned away.
  std::size_t connections_max = SIZE_MAX;
  // A client that has made a request keeps its connection against a new one, unless it has been idle for this long.
  Duration working_idle_min = {};
  // This many more connections are accepted, so that their sessions can serve the operator's tool and refuse others
  // in an orderly way (net::SessionOwner::IsBeyondLimit). Further ones are dropped.
  std::size_t reserve = 0;
  net::Refusals* refusals = nullptr;  // counts the dropped connections; may be null
};

// One listening port, which gives every accepted connection a net::Session. Used only on the event loop.
class Port {
 public:
  using MakeSession = std::function<std::unique_ptr<net::Session>(net::SessionOwner& owner, const std::string& peer)>;

  // `loop`, `clock` and `all` must outlive the port.
  Port(const PortOptions& options, std::unique_ptr<io::Listener> listener, io::EventLoop& loop, const io::Clock& clock,
       Connections& all, MakeSession make_session);
  // Closes every connection at once.
  ~Port();
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  // Stops accepting connections, and asks the clients to disconnect. `done` runs when all sessions have finished, or
  // `grace` after the final GOAWAY. Called once.
  void Close(Duration grace, std::function<void()> done);
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }

  // --- For Connections
  // Calls `visit(connection, since)` for each connection that may be evicted, with the time since when it is idle.
  void VisitIdle(Duration working_idle_min,
                 const std::function<void(std::uint64_t connection, Instant since)>& visit) const;
  // Closes a connection that VisitIdle has reported. Returns false if it has been active since, or is already closed.
  bool CloseIdle(std::uint64_t connection, Instant since, Duration working_idle_min);

 private:
  class Connection;

  void OnAccepted(std::unique_ptr<io::Stream> stream);
  void Forget(std::uint64_t connection);
  // Completes Close, because all sessions have finished or the grace period has passed.
  void EndClosing();
  void AnnounceClose(bool is_final);
  [[nodiscard]] bool AllFinished() const;

  const PortOptions options_;
  std::unique_ptr<io::Listener> listener_;  // null once the port is closing
  io::EventLoop& loop_;
  const io::Clock& clock_;
  Connections& all_;
  const MakeSession make_session_;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;  // by id, in accept order
  std::uint64_t last_connection_ = 0;
  std::function<void()> on_closed_;
  io::TimerId closing_timer_ = 0;
};

}  // namespace metasrv::rpc
