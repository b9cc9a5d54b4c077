#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/lifetime.h"
#include "meta.pb.h"
#include "sim/actors/workload/api_clients.h"
#include "sim/base/probes.h"
#include "sim/checkers/ordinary_check.h"

namespace metasrv::sim {

// Models the client library of one Databend query node (grpc-api.md §1.4, §1.5). Its endpoints are the original
// machines of all nodes, and it calls the current one. A leader hint changes the current endpoint, and a failure moves
// on to the next.
class DatabendClient {
 public:
  // Everything referenced here outlives the client.
  struct Context {
    io::World& world;
    const RunOptions& options;
    Cluster& cluster;
    Probes& probes;
    OrdinaryCheck* check;  // null unless the run has only ordinary events
  };

  explicit DatabendClient(const Context& context);
  ~DatabendClient();
  DatabendClient(const DatabendClient&) = delete;
  DatabendClient& operator=(const DatabendClient&) = delete;

  // Starts afresh at the endpoint that the random number `draw` selects, as a new query node would.
  void Restart(std::uint64_t draw);
  // Ends the watch. The client makes no further try, and reports no further result.
  void Stop();

  // Makes one try of a call, and reports its end.
  using Try = std::function<void(const ApiRoute& route, std::function<void(const net::CallEnd& end)> done)>;
  // Makes up to four tries. `name` identifies the call in failure messages.
  void Call(const std::string& name, Try make_try, std::function<void(bool is_ok)> done);
  // Like Call, for a call that the oracle does not track. `done` receives the response messages, or nullopt on failure.
  void Ask(const ApiCall& call, std::function<void(const std::optional<std::vector<std::string>>& messages)> done);

  struct WatchEvents {
    std::function<void(const net::Status& status)> on_refused;  // If this runs, none of the others does.
    std::function<void()> on_begun;
    std::function<void()> on_flushed;
    std::function<void()> on_ended;
  };
  // Replaces the client's watch. The call is not retried once the client has reached an endpoint.
  void Watch(const meta::WatchRequest& request, WatchEvents events);
  // Cancels the watch, which then reports no further event.
  void CloseWatch();

 private:
  class WatchCall;
  // A call that has not had its last try yet.
  struct Pending {
    std::string name;
    Try make_try;
    std::function<void(bool is_ok)> done;
    Instant since;
    int tries = 0;
    bool has_headers = false;
  };

  void MakeTry(const std::shared_ptr<Pending>& call);
  void OnTryEnded(const std::shared_ptr<Pending>& call, NodeId node, const net::CallEnd& end);
  void OpenWatch(const meta::WatchRequest& request, WatchEvents events, std::size_t dials_left);
  void OnHeaders(NodeId node, std::string_view hint);
  // Moves to the next endpoint, unless a hint has moved the client already.
  void FailOverFrom(NodeId node);

  const Context context_;
  NodeId current_;
  std::set<NodeId> established_;  // the endpoints that have answered, and have not failed since
  std::shared_ptr<WatchCall> watch_;
  io::Lifetime lifetime_;
  ApiClients api_;
};

}  // namespace metasrv::sim
