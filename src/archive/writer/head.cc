#include "archive/writer/head.h"

#include <algorithm>
#include <vector>

#include "common/result.h"

namespace metasrv::archive {
namespace {

// To keep the listing short, this looks for the end of the log from the latest known position first, and only then from
// earlier ones.
io::Result<Head> HeadOf(io::ObjectStore& store, const HistoryId& history, const std::optional<Mark>& known_end) {
  ASSIGN_OR_RETURN(const auto objects, ListFullFolder(store, history));
  const std::vector<FullBackup> fulls = CompleteFullBackups(objects);
  Head head{history, std::nullopt, std::nullopt, std::nullopt};
  std::vector<LogIndex> starts = {LogIndex(0)};
  for (const FullBackup& full : fulls) {
    if (!head.first_full) head.first_full = full.at;
    head.last_full = full.at;
    if (full.at.index != starts.back()) starts.push_back(full.at.index);
  }
  if (known_end) starts.push_back(known_end->index);
  for (; !starts.empty() && !head.log_end; starts.pop_back()) {
    ASSIGN_OR_RETURN(head.log_end, FindLogEnd(store, history, starts.back()));
  }
  return head;
}

}  // namespace

io::Result<std::optional<Head>> ListHead(io::ObjectStore& store, ClusterId cluster, const std::optional<Head>& known) {
  ASSIGN_OR_RETURN(const auto newer,
                   ListHistories(store, cluster, known ? std::optional(known->history) : std::nullopt));
  if (newer.empty() && !known) return std::nullopt;
  ASSIGN_OR_RETURN(auto head,
                   newer.empty() ? HeadOf(store, known->history, known->log_end) : HeadOf(store, newer.back(), {}));
  if (newer.empty() && !head.tail()) return ListHead(store, cluster, std::nullopt);  // the history may be deleted
  return head;
}

io::Result<std::optional<Head>> FindFurthest(io::ObjectStore& store, ClusterId cluster) {
  ASSIGN_OR_RETURN(const auto histories, ListHistories(store, cluster));
  std::optional<Head> furthest;
  for (const HistoryId& history : histories) {
    ASSIGN_OR_RETURN(const auto head, HeadOf(store, history, {}));
    if (head.tail() && (!furthest || head.tail()->index >= furthest->tail()->index)) furthest = head;
  }
  return furthest;
}

io::Result<std::optional<HistoryId>> FindEncrypted(io::ObjectStore& store) {
  ASSIGN_OR_RETURN(const auto clusters, ListClusters(store));
  for (const ClusterId cluster : clusters) {
    ASSIGN_OR_RETURN(const auto histories, ListHistories(store, cluster));
    if (!histories.empty() && histories.back().key_id) return histories.back();
  }
  return std::nullopt;
}

}  // namespace metasrv::archive
