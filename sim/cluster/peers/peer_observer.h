#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "io/stream.h"
#include "io/transport.h"

namespace metasrv::sim {

// Receives the events of production's transport and of the connections below it, in runs with `peer_streams`.
class PeerObserver {
 public:
  // Identifies a message or a call. The first one that is sent has the id 1, and each further one the next.
  using Id = std::uint64_t;
  // One end of a connection between two processes.
  struct Connection {
    NodeId machine;
    std::uint64_t number = 0;    // This is unique within the process.
    std::optional<Endpoint> to;  // The dialled address, or nullopt for an accepted connection.
    const io::Stream& stream;
  };

  virtual ~PeerObserver() = default;

  // --- Connections. Each event precedes the transport's reaction. ---
  // `connection` is valid until OnReleased.
  virtual void OnBegun(const Connection& connection) = 0;
  virtual void OnConnected(const Connection& connection) = 0;
  virtual void OnReceived(const Connection& connection) = 0;
  virtual void OnClosed(const Connection& connection, io::StreamEnd end) = 0;
  // The transport has given the connection up. This may be reported twice.
  virtual void OnReleased(const Connection& connection) = 0;
  // The bytes that `machine` is receiving have opened a stream of messages.
  virtual void OnStreamOpened(NodeId machine) = 0;

  // --- Messages and calls, with the bytes that the transport carries ---
  virtual void OnMessageQueued(NodeId machine, const Endpoint& to, std::string_view bytes) = 0;
  virtual void OnMessageSentAhead(std::string_view bytes) = 0;
  virtual void OnMessageArrived(NodeId machine, Id id, std::string_view bytes) = 0;
  // The transport gets the call between these two events, and may dial for it.
  virtual void OnCallBegun(NodeId machine, Id id, const Endpoint& to, std::string_view request) = 0;
  virtual void OnCallAccepted(NodeId machine, Id id, Duration timeout) = 0;
  virtual void OnRequestArrived(Id id, std::string_view request) = 0;
  virtual void OnReplySent(Id id, std::string_view reply) = 0;
  virtual void OnCallEnded(NodeId machine, Id id, io::CallEnd end, std::string_view text) = 0;
  // The transport tells its node that `peer` has closed the connection.
  virtual void OnDisconnectHint(NodeId machine, const Endpoint& peer) = 0;
};

}  // namespace metasrv::sim
