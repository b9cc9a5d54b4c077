#include "sim/cluster/copies.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"

namespace metasrv::sim {
namespace {

constexpr std::uint64_t kFirstMachine = 100;  // above every node's
constexpr std::size_t kCopiesMax = 40;        // of one run
constexpr Duration kOperatorPause = Duration::Millis(200);
constexpr io::DrawKind kSeed("copy.seed");

Endpoint PlaceOf(NodeId machine) { return {"copy-" + std::to_string(machine.value()), 28004}; }

}  // namespace

Copies::Copies(io::World& world, Cluster& cluster, Judges& judges, Probes& probes)
    : world_(world), cluster_(cluster), judges_(judges), probes_(probes) {}

Copies::~Copies() { EndAll(); }

void Copies::EndAll() {
  for (Copy& copy : copies_) End(copy);
}

void Copies::Start(const std::vector<NodeId>& ids) {
  // One copy of an original that is down may take its place; two would keep each other from it for ever.
  const bool some_run = std::ranges::any_of(copies_, [](const Copy& copy) { return copy.node != nullptr; });
  if (some_run || copies_.size() + ids.size() > kCopiesMax) return;
  // The copy of an import that has not started yet is a second import, which nobody notices (docs/decisions/0013).
  const auto is_named = [this](NodeId id) { return cluster_.machine(id).disk().DurableLog().incarnation.has_value(); };
  if (!std::ranges::all_of(ids, is_named)) return;
  if (copies_.empty()) world_.After(kOperatorPause, [this] { Look(); });
  std::vector<Copy*> added;
  for (const NodeId id : ids) added.push_back(&Add(id));
  for (Copy* copy : added) {
    // The operator of a copied cluster has put the new addresses into its files; a single copy has the old ones.
    std::vector<Endpoint> join;
    for (const Copy* other : added) {
      if (other != copy) join.push_back(other->machine->endpoint());
    }
    if (join.empty()) join = cluster_.OptionsOf(copy->of).join;
    Run(*copy, std::move(join));
  }
}

Copies::Copy& Copies::Add(NodeId of) {
  const NodeId machine(kFirstMachine + copies_.size());
  Copy& copy = copies_.emplace_back(Copy{of, Trace(world_, machine), {}, {}, {}, {}, {}});
  copy.machine = std::make_unique<io::SimMachine>(world_, cluster_.network(), machine, PlaceOf(machine));
  copy.machine->ReplaceDisk(cluster_.machine(of).disk().Image());
  cluster_.WatchDisk(of);
  return copy;
}

void Copies::Run(Copy& copy, std::vector<Endpoint> join) {
  probes_.Hit(Probe::k_copy_started);
  cluster_.SpareDisks(copy.of, true);
  copy.machine->PowerOn();
  const auto contents = copy.machine->log_store().Load();
  CHECK(contents.has_value());
  const auto issued = [this, &copy, before = *contents](const io::LogBatch& batch) {
    if (batch.incarnation && *batch.incarnation != copy.name) {
      copy.name = *batch.incarnation;
      judges_.OnCopyOpened(copy.of, copy.name, before);
    }
    if (copy.name != Incarnation()) judges_.OnCopyIssued(copy.of, copy.name, batch);
  };
  const auto durable = [this, &copy] {
    if (copy.name != Incarnation()) judges_.OnCopyDurable(copy.of, copy.name);
  };
  copy.log_store =
      std::make_unique<ObservedLogStore>(copy.machine->log_store(), ObservedLogStore::Listener{issued, durable});
  copy.state_store = std::make_unique<ObservedStateStore>(copy.machine->state_store(),
                                                          [this, &copy](LogId last, std::uint64_t, bool installed) {
                                                            if (installed && copy.name != Incarnation())
                                                              judges_.OnCopyInstalled(copy.of, copy.name, last);
                                                          });
  node::NodeOptions options = cluster_.OptionsOf(copy.of);
  options.raft_advertise = copy.machine->endpoint();
  options.join = std::move(join);
  const auto end_soon = [this, &copy] { world_.After(Duration(), [this, &copy] { End(copy); }); };
  // A copy that counts may vote. It does not live to lead: leaders are judged by what they believe, and only that of
  // the nodes is known.
  copy.trace.on_campaign = [this, &copy, end_soon] {
    cluster_.network().MakeMute(copy.machine->node());
    end_soon();
  };
  const node::Environment environment{copy.machine->clock(),
                                      copy.machine->loop(),
                                      copy.machine->transport(),
                                      *copy.log_store,
                                      *copy.state_store,
                                      copy.trace,
                                      world_.draws().RawAt(kSeed, io::ActorOf(copy.machine->node()), 0),
                                      [end_soon](const node::Exit&) { end_soon(); }};
  auto created = node::Node::Create(options, environment);
  CHECK(created.has_value());
  copy.node = std::move(*created);
  copy.node->Start();
  copy.node->JoinAndRegister([](const std::string&) {},
                             [this, end_soon](const auto& result) {
                               probes_.Hit(result ? Probe::k_copy_taken_in : Probe::k_copy_refused);
                               end_soon();
                             });
}

void Copies::End(Copy& copy) {
  if (!copy.node) return;
  copy.machine->Crash();
  const auto& state = copy.machine->disk().IssuedLog().hard_state;
  cluster_.EndCopy(copy.of, state ? state->term : Term());
  copy.machine->MoveTo({"gone-" + std::to_string(copy.machine->node().value()), 1});
  copy.node.reset();
  copy.state_store.reset();
  copy.log_store.reset();
  if (copy.name != Incarnation()) {
    judges_.OnCopyOpened(copy.of, copy.name, copy.machine->disk().IssuedLog().ToContents());
  }
}

bool Copies::IsCountedOn(const Copy& copy) {
  const Membership* newest = nullptr;
  std::optional<LogId> newest_id;
  for (const NodeId id : cluster_.ids()) {
    if (!cluster_.Running(id)) continue;
    const auto& history = cluster_.Find(id)->raft().core().membership();
    if (newest != nullptr && history.current_id() <= newest_id) continue;
    newest = &history.current();
    newest_id = history.current_id();
  }
  return newest != nullptr && copy.name != Incarnation() && newest->identity.Recorded(copy.of) == copy.name;
}

void Copies::Look() {
  for (Copy& copy : copies_) {
    if (copy.kept || copy.node || !IsCountedOn(copy)) continue;
    copy.kept = true;
    cluster_.KeepCopy(copy.of, copy.machine->disk().Image(), PlaceOf(copy.machine->node()));
  }
  world_.After(kOperatorPause, [this] { Look(); });
}

}  // namespace metasrv::sim
