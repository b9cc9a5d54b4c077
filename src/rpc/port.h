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
#include "net/session.h"

namespace metasrv::rpc {

class Port;

// All connections of a process, whatever their port: when there can be no more, one has to go. Lives on the event loop.
class Connections {
 public:
  // Closes the one that has been idle for longest. False: somebody would miss each of them.
  bool MakeRoom();
  [[nodiscard]] std::size_t open() const { return open_; }

 private:
  friend class Port;
  struct Idle {
    Port* port;
    std::uint64_t connection;
    Instant last_heard;
  };
  void Join(Port& port) { ports_.push_back(&port); }
  void Leave(Port& port);
  void LookForIdle();

  std::vector<Port*> ports_;
  std::size_t open_ = 0;
  std::vector<Idle> idle_;  // some that were when somebody looked, those idle for longest last
};

struct PortOptions {
  // With so many connections in the process, one that nobody would miss has to go for each new one.
  std::size_t connections_max = SIZE_MAX;
};

// One listening port: every connection that comes in gets a session. Lives on the event loop.
class Port {
 public:
  using MakeSession = std::function<std::unique_ptr<net::Session>(net::SessionOwner& owner, const std::string& peer)>;

  // Everything borrowed outlives the port.
  Port(const PortOptions& options, std::unique_ptr<io::Listener> listener, io::EventLoop& loop, const io::Clock& clock,
       Connections& all, MakeSession make_session);
  // Closes every connection at once.
  ~Port();
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  // Takes no more connections and asks the clients to go. `done` runs when all have gone, or after `grace`. Called
  // once.
  void Close(Duration grace, std::function<void()> done);
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }

  // --- For Connections
  // Calls `visit(connection, last_heard)` for each connection that nobody would miss.
  void VisitIdle(const std::function<void(std::uint64_t connection, Instant last_heard)>& visit) const;
  // False: it is not idle any more, or has gone.
  bool CloseIdle(std::uint64_t connection, Instant last_heard);

 private:
  class Connection;

  void Take(std::unique_ptr<io::Stream> stream);
  void Forget(std::uint64_t connection);
  // The last words are said on all connections, or there is no more time for them.
  void EndClosing();
  void SayGoodbye(bool is_final);
  [[nodiscard]] bool AllFinished() const;

  const PortOptions options_;
  std::unique_ptr<io::Listener> listener_;  // null: the port is closing
  io::EventLoop& loop_;
  const io::Clock& clock_;
  Connections& all_;
  const MakeSession make_session_;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;  // in the order in which they came
  std::uint64_t last_connection_ = 0;
  std::function<void()> on_closed_;
  io::TimerId closing_ = 0;
};

}  // namespace metasrv::rpc
