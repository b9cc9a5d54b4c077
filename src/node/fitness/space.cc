#include "node/fitness/space.h"

#include <utility>

#include "common/space_text.h"
#include "sm/growth.h"

namespace metasrv::node {
namespace {

// A level is left only when there is this much more room than where it begins, so that it does not flutter.
constexpr std::uint64_t kSlackDivisor = 8;

}  // namespace

Space::Space(Context& context, RaftDriver& driver, LeadershipTransfer& transfer, OnFree on_free)
    : context_(context), driver_(driver), transfer_(transfer), on_free_(std::move(on_free)), timer_(context.env.loop) {}

void Space::Start() { Look(); }

void Space::Look() {
  timer_.Set(context_.Now() + context_.options.disk_check_interval, [this] {
    Look();
    EndStalledHolders();
  });
  const std::optional<std::uint64_t> free = context_.env.log_store.FreeBytes();
  if (!free) return;
  free_ = *free;
  on_free_(free_);
  const SpaceLevel level = LevelOf(free_);
  // From the second look on, because the same writes may have filled the followers, which report that meanwhile.
  if (level == SpaceLevel::kLow && level_ == level) transfer_.OnLowSpace();
  if (level == level_) return;
  level_ = level;
  Announce();
  if (!critical()) return Tell();
  // There may be more room again by the time that nobody was found.
  transfer_.MakeWay([this] { Tell(); });
}

void Space::EndStalledHolders() {
  const std::size_t ended = level_ == SpaceLevel::kEnough ? 0 : holders_.EndStalled();
  if (ended == 0) return;
  context_.Warn("disk of raft_dir has only " + Free() + ", so the node has ended " + std::to_string(ended) +
                " of its watches, lists and exports: their clients did not read, and kept deleted records on the disk");
}

void Space::Tell() {
  told_ = level_;
  driver_.Feed(Tick{});  // consensus is told before any input
}

SpaceLevel Space::Check() {
  if (context_.env.log_store.HasRoom()) return told_;
  if (!critical()) Look();
  return SpaceLevel::kCritical;
}

SpaceLevel Space::LevelOf(std::uint64_t free) const {
  const auto below = [&](std::uint64_t limit, SpaceLevel level) {
    return free < limit || (level_ >= level && free < limit + limit / kSlackDivisor);
  };
  if (below(context_.options.disk_free_critical, SpaceLevel::kCritical)) return SpaceLevel::kCritical;
  if (below(context_.options.disk_free_low, SpaceLevel::kLow)) return SpaceLevel::kLow;
  return SpaceLevel::kEnough;
}

std::string Space::Free() const { return std::to_string(free_ / (1024 * 1024)) + " MiB free"; }

void Space::Announce() const {
  switch (level_) {
    case SpaceLevel::kEnough: return context_.Info("disk of raft_dir has room again: " + Free());
    case SpaceLevel::kLow:
      return context_.Warn("disk of raft_dir almost full: " + Free() +
                           "; only deletions are accepted; delete keys or add space");
    case SpaceLevel::kCritical:
      return context_.Warn("disk of raft_dir full: " + Free() +
                           "; this node does not lead and stores no entries until it has free space; add space");
  }
}

std::optional<std::string> Space::Shortage() const {
  const NodeOptions& options = context_.options;
  switch (level_) {
    case SpaceLevel::kEnough: return std::nullopt;
    case SpaceLevel::kLow:
      return "this node accepts only deletions while it leads: " +
             DescribeFullDisk(options.site.directory, free_, options.disk_free_low);
    case SpaceLevel::kCritical: break;
  }
  return "this node can neither lead nor store entries: " +
         DescribeFullDisk(options.site.directory, free_, options.disk_free_critical);
}

bool Space::BlocksService() const {
  const Membership& members = driver_.raft().membership();
  return critical() && (!members.Contains(context_.id()) || members.Voters() == NodeSet{context_.id()});
}

std::optional<std::string> Space::WhyRefused(const pb::Command& command) const {
  if (level_ == SpaceLevel::kEnough) return std::nullopt;
  if (!sm::MayGrow(command)) {
    context_.Emit({TraceKind::kReliefPassed, 0, 0, {}});
    return std::nullopt;
  }
  context_.Emit({TraceKind::kGrowthRefused, 0, 0, {}});
  return "disk of raft_dir almost full: " + Free() + "; delete keys or add space";
}

}  // namespace metasrv::node
