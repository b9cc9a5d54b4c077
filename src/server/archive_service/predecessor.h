#pragma once

#include <functional>
#include <optional>
#include <string>

#include "archive/bucket.h"
#include "archive/catalog.h"
#include "node/context.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// Carries out `backup.if_empty` for a node that is about to bootstrap a cluster. It looks for an earlier cluster in the
// archive, and restores that cluster's data beside the node's empty directory. The lifecycle decides whether the
// restored data replaces the empty directory. Runs on the event loop.
class PredecessorSearch {
 public:
  using Report = std::function<void(lifecycle::ArchiveRead)>;

  // All references must outlive the jobs of Lane::kArchiveFull.
  struct Environment {
    const ServerOptions& options;
    Platform& platform;
    stores::NodeStores& stores;
    stores::Backend offline;
    archive::Bucket bucket;
  };

  // Starts the search at once, and calls `report` after every step.
  PredecessorSearch(Environment environment, Report report);

  // Ends the search and removes the restored data, because the node has found or bootstrapped a cluster.
  void Abandon();

 private:
  // The newest restorable point of the archive.
  struct End {
    archive::HistoryId history;
    archive::Mark mark;

    friend bool operator==(const End&, const End&) = default;
  };

  void ListArchive();
  void OnListed(const archive::Catalog& catalog);
  void Restore(const End& end);
  void ReportAndRepeat(lifecycle::ArchiveRead read);
  // Runs `work` in Lane::kArchiveFull, and passes its value to `then`. An error is reported with `failure` as its
  // prefix, and the search repeats.
  template <class Work, class Then>
  void Run(const char* failure, Work work, Then then);

  const Environment env_;
  const Report report_;
  io::Lifetime lifetime_;
  node::Timer timer_{env_.platform.loop()};
  std::optional<End> seen_;       // the end that the last listing has found
  int unchanged_listings_ = 0;    // the number of consecutive listings that have found `seen_` unchanged
  std::optional<End> restored_;   // the end that has been restored
  std::vector<Endpoint> voters_;  // the cluster's voters at `restored_`
};

}  // namespace metasrv::server
