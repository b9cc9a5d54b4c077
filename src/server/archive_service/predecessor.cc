#include "server/archive_service/predecessor.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "archive/lineage.h"
#include "archive/object_reader.h"
#include "common/remedy_action.h"
#include "common/result.h"
#include "node/peers/addresses.h"
#include "restore/archive_source.h"
#include "restore/restore.h"
#include "sm/read.h"

namespace metasrv::server {

namespace {

using Read = lifecycle::ArchiveRead;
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

}  // namespace

PredecessorSearch::PredecessorSearch(Environment environment, Report report)
    : env_(std::move(environment)), report_(std::move(report)) {
  ListArchive();
}

void PredecessorSearch::Abandon() {
  lifetime_.End();
  timer_.Cancel();
  env_.platform.lane(Lane::kArchiveFull).Run([&stores = env_.stores] { stores.DropReplacement(); }, [] {});
}

template <class Work, class Then>
void PredecessorSearch::Run(const char* failure, Work work, Then then) {
  const auto on_done = [this, failure, then](const auto& value) {
    if (value) return then(*value);
    ReportAndRepeat({.detail = failure + value.error()});
  };
  io::Offload(
      env_.platform.lane(Lane::kArchiveFull), [env = env_, work] { return work(env); }, lifetime_.Guard(on_done));
}

void PredecessorSearch::ReportAndRepeat(Read read) {
  report_(std::move(read));
  timer_.Set(env_.platform.clock().Now() + env_.options.archive.value().archiver.upload_interval,
             [this] { ListArchive(); });
}

void PredecessorSearch::ListArchive() {
  const archive::ReadCatalogOptions ends{.needs_only_end = [](ClusterId) { return true; }};
  Run(
      "the archive cannot be listed: ",
      [ends](const Environment& env) { return WithText(archive::ReadCatalog(env.bucket.store, ends)); },
      [this](const archive::Catalog& catalog) { OnListed(catalog); });
}

void PredecessorSearch::OnListed(const archive::Catalog& catalog) {
  if (!catalog.HoldsData()) return report_({.result = Read::Result::kNoData});
  if (env_.options.archive.value().if_empty == IfEmpty::kRefuse) {
    return report_(
        {.result = Read::Result::kRefused,
         .detail = "the archive holds the data of an earlier cluster, so `backup.if_empty` forbids a new one",
         .remedy = RemedyForRefusal(catalog, env_.options.node)});
  }
  const auto only = FindUnambiguousEnd(catalog);
  if (!only && only.error() == archive::SelfRestoreObstacle::kAmbiguous) {
    return ReportAndRepeat({.detail = "the archive has several histories that could be meant",
                            .remedy = {Remedy::Action::kChooseHistory}});
  }
  if (!only) {
    return ReportAndRepeat({.detail = "the archive is incomplete, and its newest writes cannot be restored",
                            .remedy = {Remedy::Action::kCompleteArchive}});
  }
  const End end{(*only)->history(), (*only)->to};
  const bool is_first = !seen_;
  unchanged_listings_ = seen_ == end ? unchanged_listings_ + 1 : 0;
  seen_ = end;
  if (!is_first && unchanged_listings_ == 0)
    return ReportAndRepeat({.detail = "another process still writes the archive"});
  if (restored_ != end) {
    if (is_first || unchanged_listings_ >= kUnchangedListingsMin) return Restore(end);
    return ReportAndRepeat({});
  }
  if (unchanged_listings_ < kUnchangedListingsMin) return ReportAndRepeat({.voters = voters_});
  ReportAndRepeat({Read::Result::kRestorable,
                   "this node restores history " + ShortName(end.history) + " up to entry " +
                       std::to_string(end.mark.index.value()),
                   voters_});
}

void PredecessorSearch::Restore(const End& end) {
  restored_.reset();
  report_({.detail = "it is reading history " + ShortName(end.history) + " of the archive"});
  Run(
      "the archive cannot be restored: ",
      [history = end.history](const Environment& env) {
        auto voters = RestoreReplacement(env, history);
        if (!voters) env.stores.DropReplacement();
        return voters;
      },
      [this, end](const std::vector<Endpoint>& voters) {
        restored_ = end;
        voters_ = voters;
        ReportAndRepeat({.voters = voters_});
      });
}

}  // namespace metasrv::server
