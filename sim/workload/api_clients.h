#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/sim_clock.h"
#include "io/sim/sim_streams.h"
#include "io/sim/world.h"
#include "net/client_session.h"
#include "rpc/client_connection.h"

namespace metasrv::sim {

// One call as a program makes it.
struct ApiCall {
  std::uint64_t operation = 0;  // names it to the judges
  std::string method = {};      // of meta.MetaService
  std::vector<std::string> messages = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  Duration pause = {};  // before each message; 0: all at once
};

// Programs that speak gRPC with the nodes: one connection to each, with a login, made again when it breaks.
class ApiClients {
 public:
  // Both outlive this.
  ApiClients(io::World& world, io::SimStreams& streams) : world_(world), clock_(world), streams_(streams) {}
  // Nobody is told anything any more.
  ~ApiClients();
  ApiClients(const ApiClients&) = delete;
  ApiClients& operator=(const ApiClients&) = delete;

  // `begun` gets the call as soon as it is made; not when the connection or the login fails before.
  using Begun = std::function<void(std::shared_ptr<net::ClientCall> call)>;
  void Open(NodeId node, ApiCall call, std::shared_ptr<net::AnswerHandler> answer, Begun begun = {});

  // All messages of the answer, and how it ended.
  using Answered = std::function<void(const net::CallEnd& end, const std::vector<std::string>& messages)>;
  void Ask(NodeId node, ApiCall call, Answered done);

 private:
  class Login;
  class Answer;
  struct Channel {
    std::unique_ptr<rpc::ClientConnection> connection;
    std::unique_ptr<rpc::ClientConnection> ending;  // whose calls are being told
    std::string token;                              // as a header; empty: not logged in
    bool logs_in = false;
    std::vector<std::function<void(bool is_in)>> waiting;
  };

  using Messages = std::shared_ptr<const std::vector<std::string>>;
  // Sends what begins at `next`, and then ends the request.
  void SendSlowly(std::shared_ptr<net::ClientCall> call, Messages messages, std::size_t next, Duration pause);
  void Connect(NodeId node);
  void LogIn(NodeId node);
  void OnLoggedIn(NodeId node);

  io::World& world_;
  const io::SimClock clock_;
  io::SimStreams& streams_;
  std::map<NodeId, Channel> channels_;
  std::shared_ptr<char> life_ = std::make_shared<char>('\0');  // for those who may be called later
};

}  // namespace metasrv::sim
