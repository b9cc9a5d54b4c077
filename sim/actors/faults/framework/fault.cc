#include "sim/actors/faults/framework/fault.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "consensus/core.h"
#include "sim/base/story_summary.h"
#include "sim/checkers/reports/overview_check.h"
#include "sim/checkers/truth/histories.h"

namespace metasrv::sim {
namespace {

constexpr io::DrawActor kNoActor = 0;  // for decisions that concern no particular node

}  // namespace

FaultTools::FaultTools(const FaultKind& kind, const FaultContext& context)
    : kind_(kind), context_(context), rate_(context.options.faults.RateOf(kind)) {}

// --- Decisions

const io::DrawKind& FaultTools::KindOf(std::string_view what) {
  std::unique_ptr<NamedDrawKind>& named = draws_[what];
  if (!named) {
    named = std::make_unique<NamedDrawKind>(
        NamedDrawKind{std::string(kind_.name) + "." + std::string(what), io::DrawKind("")});
    named->kind = io::DrawKind(named->name);
  }
  return named->kind;
}

std::uint64_t FaultTools::Draw(std::string_view what, std::uint64_t low, std::uint64_t high) {
  return context_.world.draws().Between(KindOf(what), kNoActor, low, high);
}

bool FaultTools::Chance(std::string_view what, NodeId node, std::uint64_t ppm) {
  return context_.world.draws().Chance(KindOf(what), io::ActorOf(node), static_cast<std::uint32_t>(ppm));
}

NodeId FaultTools::DrawNode(std::string_view what) {
  const std::vector<NodeId>& ids = context_.cluster.ids();
  return ids[Draw(what, 0, ids.size() - 1)];
}

NodeSet FaultTools::DrawMembers() {
  std::vector<NodeId> members = context_.operator_in_charge.roster().Members();
  const std::uint64_t how_many = Draw("how_many", 0, 2);
  const std::size_t count = how_many == 0 ? 1 : (how_many == 1 ? Draw("count", 1, members.size()) : members.size());
  while (members.size() > count) {
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(Draw("spared", 0, members.size() - 1)));
  }
  std::ranges::sort(members);
  return members;
}

Duration FaultTools::DrawDuration(std::string_view what, std::uint64_t max_ms) {
  return Millis(Draw(what, 10, 10 + max_ms));
}

Duration FaultTools::FailoverTime() const { return Millis(2 * context_.options.election_max_ms); }

// --- Time

void FaultTools::Later(Duration delay, std::function<void()> task) {
  context_.world.After(delay, [this, task = std::move(task)] {
    if (context_.is_active) task();
  });
}

void FaultTools::Every(std::uint64_t every_ms, const std::function<void()>& task) {
  const std::uint64_t wait = Draw("every", 1, 2 * every_ms);
  Later(Millis(wait), [this, every_ms, task] {
    // This draw always succeeds. It exists so that a pinned schedule can suppress a single strike.
    if (Chance("strikes", NodeId(kNoActor), 1'000'000)) task();
    Every(every_ms, task);
  });
}

void FaultTools::MaybeTrigger(NodeId node, std::function<void(NodeId)> hit) {
  if (!Chance("chance", node, rate_)) return;
  const std::uint64_t delay_max = context_.options.trigger_delay_max_us;
  const std::uint64_t micros = context_.world.draws().Between(KindOf("delay"), io::ActorOf(node), 0, delay_max);
  const std::uint32_t incarnation = context_.cluster.Incarnation(node);
  Later(Duration::Micros(static_cast<std::int64_t>(micros)), [this, node, hit = std::move(hit), incarnation] {
    if (!context_.cluster.Running(node) || context_.cluster.Incarnation(node) != incarnation) return;
    Hit();
    hit(node);
  });
}

// --- Actions on nodes and links

void FaultTools::Halt(NodeId node) {
  if (Draw("how_down", 0, 9) <= 2) {
    context_.cluster.Kill(node);
  } else {
    context_.cluster.Crash(node);
  }
}

void FaultTools::StartAfter(NodeId node, Duration down) {
  context_.world.After(down, [&cluster = context_.cluster, node] { cluster.Start(node); });
}

void FaultTools::TakeDown(NodeId node) {
  Halt(node);
  StartAfter(node, DrawDowntime());
}

void FaultTools::Crash(NodeId node, Duration down) {
  context_.cluster.Crash(node);
  StartAfter(node, down);
}

void FaultTools::Wipe(NodeId node) {
  if (!MayLoseDisk(node)) return;
  Hit();
  Halt(node);
  context_.cluster.WipeDisk(node);
  StartAfter(node, DrawDowntime());
}

void FaultTools::StopGracefully(NodeId node) {
  context_.cluster.StopGracefully(
      node, [this, node] { context_.world.After(DrawDowntime(), [this, node] { context_.cluster.Start(node); }); });
}

void FaultTools::Pause(NodeId node, Duration span) {
  if (!context_.cluster.Running(node) || context_.world.Paused(node)) return;
  context_.world.Narrate(Name(node) + " is paused for " + std::to_string(span.millis()) + " ms");
  context_.world.Pause(node);
  Later(span, [this, node, incarnation = context_.cluster.Incarnation(node)] {
    const bool lives_on = context_.cluster.Running(node) && context_.cluster.Incarnation(node) == incarnation;
    if (lives_on) context_.world.Resume(node);
  });
}

void FaultTools::CutPairs(const std::function<bool(NodeId, NodeId)>& apart, Duration span) {
  io::SimNetwork& network = context_.cluster.network();
  std::vector<std::pair<NodeId, NodeId>> cut;
  std::string links;
  for (const NodeId a : context_.cluster.ids()) {
    for (const NodeId b : context_.cluster.ids()) {
      if (a == b || !apart(a, b)) continue;
      network.CutOneWay(a, b);
      cut.emplace_back(a, b);
      const bool is_mutual = apart(b, a);
      if (!is_mutual || a < b)
        links += " " + std::to_string(a.value()) + (is_mutual ? "<>" : ">") + std::to_string(b.value());
    }
  }
  if (!cut.empty()) context_.world.Narrate("cut for " + std::to_string(span.millis()) + " ms:" + links);
  Later(span, [&network, cut = std::move(cut)] {
    for (const auto& [a, b] : cut) network.CutOneWay(a, b, false);
  });
}

void FaultTools::Isolate(NodeId node, Duration span) {
  CutPairs([node](NodeId a, NodeId b) { return a == node || b == node; }, span);
}

void FaultTools::CutLink(NodeId one, NodeId other, Duration span) {
  CutPairs([one, other](NodeId a, NodeId b) { return (a == one && b == other) || (a == other && b == one); }, span);
}

void FaultTools::LeaveBehind(NodeId node) {
  const Duration cut = FailoverTime() / 2;
  Isolate(node, cut);
  Later(cut / 2, [this] {
    const std::optional<NodeId> leader = context_.checkers.truth().Leader();
    if (leader && !context_.world.Paused(*leader)) context_.cluster.Find(*leader)->TriggerSnapshot();
  });
}

std::function<bool(NodeId)> FaultTools::DrawSides() {
  const std::vector<NodeId>& ids = context_.cluster.ids();
  const std::uint64_t side = Draw("side", 0, (1U << ids.size()) - 1);
  return [side, ids](NodeId id) { return ((side >> (std::ranges::find(ids, id) - ids.begin())) & 1U) != 0; };
}

bool FaultTools::MayLeave(NodeId node) const {
  return context_.cluster.Ready(node) && context_.tolerance.Tolerates(Hazard::kRemoval, {node});
}

void FaultTools::Transfer(NodeId leader, std::optional<NodeId> successor) {
  pb::ForwardRequest request;
  successor ? request.mutable_control()->set_transfer_to(successor->value())
            : request.mutable_control()->set_transfer_to_next(true);
  context_.cluster.Forward(leader, std::move(request), [](const pb::ForwardReply& /*reply*/) {});
}

void FaultTools::ReadOverview(NodeId node) {
  context_.cluster.admin().Get(node, "/v1/cluster/overview", [this, node](const AdminReply& reply) {
    if (reply.status == 200) CheckOverview(node, reply.body, context_.verdict);
  });
}

void FaultTools::Hit(std::string_view probe) {
  CHECK(probe == kind_.name || std::ranges::count(kind_.more_probes, probe) > 0);
  context_.probes.Hit(probe);
  context_.world.Note(std::string(kFaultPrefix).append(probe));
}

bool FaultTools::ReachesLimit(Limit limit, bool applies) const {
  if (applies) context_.probes.Hit(limit);
  return applies;
}

void Fault::Start() {
  if (tools_.kind().rate().name.ends_with("_every_ms")) tools_.Every(tools_.Rate(), [this] { Strike(); });
}

bool FaultTools::IsExportable(NodeId node) const {
  Histories& histories = context_.checkers.histories();
  return context_.cluster.Running(node) && histories.InMain(node) && !histories.main().replicas.IsCorrupt(node) &&
         !context_.cluster.Find(node)->status().state_defect;
}

bool FaultTools::Leads(NodeId node) const {
  const node::Node* running = context_.cluster.Find(node);
  return running != nullptr && std::holds_alternative<Leader>(running->raft().core().role());
}

}  // namespace metasrv::sim
