#include "server/archive_service/predecessor.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>

#include "archive/catalog.h"
#include "archive/lineage.h"
#include "archive/object_reader.h"
#include "common/id_format.h"
#include "common/remedy_action.h"
#include "common/result.h"
#include "io/await.h"
#include "node/peers/addresses.h"
#include "restore/archive_source.h"
#include "restore/restore.h"
#include "sm/read.h"

namespace metasrv::server {

namespace {

using lifecycle::ArchiveRead;
// A value, or an error text for the operator.
template <class Value>
using OrText = std::expected<Value, std::string>;

// The end of the archive must stay unchanged for this many listings. A cluster that runs at the same addresses in
// another network can be detected only by its uploads.
constexpr int kUnchangedListingsMin = 3;

template <class Value>
OrText<Value> WithText(io::Result<Value> result) {
  if (!result) return std::unexpected(result.error().detail);
  return *std::move(result);
}

std::vector<Endpoint> VotersIn(const sm::Reader& state) {
  const NodeSet voters = backup::FromProto(sm::ReadLastMembership(state).membership()).Voters();
  std::vector<Endpoint> addresses;
  for (const auto& [id, record] : sm::ReadNodes(state)) {
    if (Contains(voters, id)) addresses.push_back(node::EndpointOf(record));
  }
  return addresses;
}

restore::TempStateResult ReplayEnd(const PredecessorSearch::Environment& env, const archive::Interval& interval,
                                   stores::NewContent& content) {
  const restore::Warn warn = [&log = env.platform.log()](const std::string& text) { log.Warn("archive: " + text); };
  const auto replay = [&](const archive::FullBackup& base) -> restore::TempStateResult {
    ASSIGN_OR_RETURN(auto state, restore::TempState::CreateIn(content, env.offline.workers));
    const archive::Plan plan = PlanFrom(interval, base, {});
    restore::ArchiveSource source(env.bucket, plan);
    RETURN_IF_ERROR(state->Replay(source, {}));
    return state;
  };
  return restore::ReplayFromAny(BasesFor(interval, {}), replay, warn);
}

// Restores the history `id` beside the node's directory, as a single-node cluster that the other nodes then join.
// Returns the addresses of the history's former voters. Blocks.
OrText<std::vector<Endpoint>> RestoreReplacement(const PredecessorSearch::Environment& env,
                                                 const archive::HistoryId& id) {
  ASSIGN_OR_RETURN(const archive::Catalog catalog, WithText(archive::ReadCatalog(env.bucket.store)));
  const auto history = std::ranges::find(catalog.histories, id, &archive::History::id);
  if (history == catalog.histories.end() || history->intervals.empty() || UnreachableEnd(*history)) {
    return std::unexpected("objects of history " + ShortName(id) + " are missing");
  }
  ASSIGN_OR_RETURN(stores::NewContent* const content, WithText(env.stores.BeginReplacement(env.offline)));
  const restore::TempStateResult state = ReplayEnd(env, history->intervals.back(), *content);
  if (!state) return std::unexpected(state.error().error.detail);
  const restore::Replayed& replayed = (*state)->replayed();
  if (!replayed.has_last_hash_matched) return std::unexpected("the replay does not arrive at the recorded state hash");
  const node::NodeOptions& own = env.options.node;
  backup::NewCluster cluster{own.raft.id, {{own.raft.id, own.raft_advertise}}};
  cluster.nonce = env.platform.clock().WallNow().value();
  cluster.parent.set_cluster_id(id.cluster.value());
  cluster.parent.set_history(id.tag);
  cluster.parent.set_is_end(true);
  std::vector<Endpoint> voters = VotersIn(*(*state)->Snapshot());
  const auto written = restore::WriteMember(**state, cluster, {.used = catalog.SeqMax()}, *content);
  if (!written) return std::unexpected(ToString(written.error()));
  RETURN_IF_ERROR(WithText(content->Sync()));
  return voters;
}

Remedy RemedyForRefusal(const archive::Catalog& catalog, const node::NodeOptions& node) {
  const std::vector<const archive::Interval*> ends = EndsWithData(catalog);
  const auto newest = std::ranges::max_element(ends, {}, [](const archive::Interval* end) { return end->to.time; });
  if (newest == ends.end() || !FindUnrestorable(catalog, **newest).empty()) return {Remedy::Action::kCompleteArchive};
  const archive::HistoryId& history = (*newest)->history();
  const std::string command =
      RestoreCommandFor(ShortName(history), history.key_id.has_value(), node.raft.id, node.raft_advertise, node.site);
  return {.action = Remedy::Action::kRestoreOrRelocate, .restore_command = command};
}

// The newest restorable point of the archive.
struct End {
  archive::HistoryId history;
  archive::Mark mark;

  friend bool operator==(const End&, const End&) = default;
};

ArchiveRead DescribeObstacle(archive::SelfRestoreObstacle obstacle) {
  if (obstacle == archive::SelfRestoreObstacle::kAmbiguous) {
    return {.detail = "the archive has several histories that could be meant",
            .remedy = {Remedy::Action::kChooseHistory}};
  }
  return {.detail = "the archive is incomplete, and its newest writes cannot be restored",
          .remedy = {Remedy::Action::kCompleteArchive}};
}

// Lists the archive after each upload interval, and reports once for each listing.
io::Task<> Search(PredecessorSearch::Environment env, PredecessorSearch::Report report) {
  const auto& options = env.options.archive.value();
  io::Executor& lane = env.platform.lane(Lane::kArchiveFull);
  std::optional<End> seen;       // the end that the last listing has found
  int unchanged_listings = 0;    // the number of consecutive listings that have found `seen` unchanged
  std::optional<End> restored;   // the end that has been restored
  std::vector<Endpoint> voters;  // the cluster's voters at `restored`
  for (;; co_await io::SleepUntil(env.platform.loop(), env.platform.clock().Now() + options.archiver.upload_interval)) {
    const auto catalog = co_await io::InBackground(lane, [&store = env.bucket.store] {
      return archive::ReadCatalog(store, {.needs_only_end = [](ClusterId) { return true; }});
    });
    if (!catalog) {
      report({.detail = "the archive cannot be listed: " + catalog.error().detail});
      continue;
    }
    if (!catalog->HoldsData()) co_return report({.result = ArchiveRead::Result::kNoData});
    if (options.if_empty == IfEmpty::kRefuse) {
      co_return report(
          {.result = ArchiveRead::Result::kRefused,
           .detail = "the archive holds the data of an earlier cluster, so `backup.if_empty` forbids a new one",
           .remedy = RemedyForRefusal(*catalog, env.options.node)});
    }
    const auto only = FindUnambiguousEnd(*catalog);
    if (!only) {
      report(DescribeObstacle(only.error()));
      continue;
    }

    const End end{(*only)->history(), (*only)->to};
    const bool is_first = !seen;
    unchanged_listings = std::exchange(seen, end) == end ? unchanged_listings + 1 : 0;
    const bool is_settled = unchanged_listings >= kUnchangedListingsMin;
    if (!is_first && unchanged_listings == 0) {
      report({.detail = "another process still writes the archive"});
    } else if (restored == end && is_settled) {
      report({ArchiveRead::Result::kRestorable,
              std::format("this node restores history {} up to entry {}", ShortName(end.history), end.mark.index),
              voters});
    } else if (restored == end) {
      report({.voters = voters});
    } else if (is_first || is_settled) {
      restored.reset();
      report({.detail = "it is reading history " + ShortName(end.history) + " of the archive"});
      const auto found = co_await io::InBackground(lane, [env, end] {
        auto result = RestoreReplacement(env, end.history);
        if (!result) env.stores.DropReplacement();
        return result;
      });
      if (found) std::tie(restored, voters) = std::tie(end, *found);
      report(found ? ArchiveRead{.voters = voters}
                   : ArchiveRead{.detail = "the archive cannot be restored: " + found.error()});
    } else {
      report({});
    }
  }
}

}  // namespace

PredecessorSearch::PredecessorSearch(Environment environment, Report report) : env_(std::move(environment)) {
  search_.Start(Search(env_, std::move(report)));
}

void PredecessorSearch::Abandon() {
  search_.Cancel();
  env_.platform.lane(Lane::kArchiveFull).Run([&stores = env_.stores] { stores.DropReplacement(); }, [] {});
}

}  // namespace metasrv::server
