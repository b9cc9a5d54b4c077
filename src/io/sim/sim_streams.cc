#include "io/sim/sim_streams.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>

#include "common/check.h"
#include "io/lifetime.h"
#include "io/sim/sim_pipe.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kOutOfDescriptors("stream.no_files");
constexpr Duration kAcceptRetryDelay = Duration::Millis(200);

LookupResult LookupOf(const SimNames::Answer& answer) {
  if (answer.is_down) return std::unexpected(LookupError{false, "temporary failure in name resolution"});
  if (answer.machines.empty()) return std::unexpected(LookupError{true, "unknown name"});
  std::vector<HostAddress> addresses;
  addresses.reserve(answer.machines.size());
  for (const NodeId machine : answer.machines)
    addresses.push_back({SimNames::AddressOf(machine), std::to_string(machine.value())});
  return addresses;
}

}  // namespace

// A port with the connections that wait to be accepted.
class SimListener final : public Listener {
 public:
  SimListener(SimStreams& streams, const Endpoint& at, Actor owner) : streams_(streams), at_(at), owner_(owner) {
    CHECK(streams_.listeners_.emplace(at_, this).second);
  }
  ~SimListener() override {
    streams_.listeners_.erase(at_);
    for (const auto& pipe : waiting_) pipe->Refuse();
  }
  SimListener(const SimListener&) = delete;
  SimListener& operator=(const SimListener&) = delete;

  void Start(Take take, EvictIdle evict_idle) override {
    take_ = std::move(take);
    evict_idle_ = std::move(evict_idle);
  }

  void Add(std::shared_ptr<SimPipe> pipe) {
    waiting_.push_back(std::move(pipe));
    AcceptAfter(Duration());
  }
  [[nodiscard]] bool IsListening() const { return take_ && streams_.world_.Alive(owner_); }

 private:
  void AcceptAfter(Duration pause) {
    World& world = streams_.world_;
    world.At(world.now() + pause, owner_, EventKind::kTask, 0, lifetime_.Guard([this] { Accept(); }));
  }
  void Accept() {
    if (waiting_.empty()) return;
    const auto pipe = waiting_.front();
    Draws& draws = streams_.world_.draws();
    if (draws.Chance(kOutOfDescriptors, pipe->number(), streams_.faults_.no_files_ppm) && !evict_idle_())
      return AcceptAfter(kAcceptRetryDelay);
    waiting_.pop_front();
    pipe->Accept(owner_);
    take_(pipe->MakeStream(SimPipe::kAcceptor));
    if (!waiting_.empty()) AcceptAfter(Duration());
  }

  SimStreams& streams_;
  const Endpoint at_;
  const Actor owner_;
  Take take_;
  EvictIdle evict_idle_;
  std::deque<std::shared_ptr<SimPipe>> waiting_;
  Lifetime lifetime_;
};

std::unique_ptr<Listener> SimStreams::Listen(const Endpoint& at, Actor owner) {
  return std::make_unique<SimListener>(*this, at, owner);
}

std::unique_ptr<Stream> SimStreams::Dial(const Endpoint& to, Actor owner, bool reads) {
  const auto pipe = std::make_shared<SimPipe>(world_, faults_, world_.NextConnection(), owner, ToString(to), reads);
  world_.At(world_.now() + faults_.delay_min, Actor::Harness(), EventKind::kArrival, pipe->number(),
            [this, to, pipe] { OnSynArrived(to, pipe); });
  return pipe->MakeStream(SimPipe::kDialler);
}

std::unique_ptr<Stream> SimStreams::DialWithFailingHandshake(const Endpoint& to, Actor owner) {
  const auto pipe = std::make_shared<SimPipe>(world_, faults_, world_.NextConnection(), owner, ToString(to), true);
  world_.At(world_.now() + faults_.delay_min, owner, EventKind::kArrival, pipe->number(),
            [pipe] { pipe->FailDial(StreamEnd::kNotReached, "the handshake has failed"); });
  return pipe->MakeStream(SimPipe::kDialler);
}

std::unique_ptr<Stream> SimStreams::DialOver(SimNetwork& network, const Endpoint& to, Actor owner, NameCache& names) {
  const auto pipe = std::make_shared<SimPipe>(world_, faults_, world_.NextConnection(), owner, ToString(to), true);
  names.Resolve(to, [this, &network, pipe, owner](const LookupResult& lookup) {
    if (!pipe->is_opening()) return;
    if (!lookup)
      return pipe->FailDial(lookup.error().is_unknown ? StreamEnd::kNobody : StreamEnd::kNotReached,
                            lookup.error().reason);
    std::vector<NodeId> machines;
    for (const HostAddress& address : *lookup) machines.emplace_back(std::stoull(address.native));
    Connect(network, pipe, NodeId(owner.node), machines);
  });
  return pipe->MakeStream(SimPipe::kDialler);
}

NameCache::Resolver SimStreams::ResolverOf(SimNetwork& network, Actor owner) {
  return [this, &network, owner](const Endpoint& name, NameCache::Done done) {
    const SimNames::Answer answer = network.names().LookUp(owner, name.host, network.MachineAt(name));
    if (answer.delay == Duration() && !answer.machines.empty()) return done(LookupOf(answer));
    const Instant answered_at = world_.now() + std::max(answer.delay, faults_.delay_min);
    network.ExpectArrival(answered_at);
    world_.At(answered_at, owner, EventKind::kArrival, 0,
              [answer, done = std::move(done)]() mutable { done(LookupOf(answer)); });
  };
}

// Like the production dialer, tries the next address when one refuses the connection.
void SimStreams::Connect(SimNetwork& network, const std::shared_ptr<SimPipe>& pipe, NodeId from,
                         const std::vector<NodeId>& machines) {
  const auto refuses = [&](NodeId id) { return !network.IsOff(id) && !listeners_.contains(network.EndpointOf(id)); };
  const NodeId machine = *std::find_if_not(machines.begin(), machines.end() - 1, refuses);
  pipe->Route(network, machine, [this, to = network.EndpointOf(machine), syn = pipe.get()] {
    OnSynArrived(to, syn->shared_from_this());
  });
  auto& pipes = routed_[{from, machine}];
  std::erase_if(pipes, [](const auto& other) { return other.expired(); });
  pipes.push_back(pipe);
}

std::vector<std::shared_ptr<SimPipe>> SimStreams::Between(NodeId from, NodeId to) const {
  std::vector<std::shared_ptr<SimPipe>> open;
  const auto found = routed_.find({from, to});
  if (found == routed_.end()) return open;
  for (const auto& known : found->second) {
    if (auto pipe = known.lock(); pipe && pipe->is_open()) open.push_back(std::move(pipe));
  }
  return open;
}

void SimStreams::OnSynArrived(const Endpoint& to, const std::shared_ptr<SimPipe>& pipe) {
  const auto found = listeners_.find(to);
  if (found != listeners_.end() && found->second->IsListening()) {
    found->second->Add(pipe);
  } else {
    pipe->Refuse();
  }
}

}  // namespace metasrv::io
