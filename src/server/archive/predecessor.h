#pragma once

#include <functional>
#include <optional>
#include <string>

#include "backup/archive/bucket.h"
#include "backup/archive/catalog.h"
#include "node/context.h"
#include "server/options.h"
#include "server/platform.h"

namespace metasrv::server {

// Carries out `backup.if_empty` for a node that is about to bootstrap a cluster: looks for an earlier cluster in the
// archive, and restores it beside the node's empty directory. The lifecycle decides whether that takes its place.
// Lives on the loop.
class PredecessorSearch {
 public:
  using Report = std::function<void(lifecycle::ArchiveRead)>;

  // All references outlive the jobs of Lane::kArchiveFull.
  struct Environment {
    const ServerOptions& options;
    Platform& platform;
    stores::NodeStores& stores;
    stores::Backend offline;
    archive::Bucket bucket;
  };

  // Begins at once, and reports after every step.
  PredecessorSearch(Environment environment, Report report);

  // The node has found or begun a cluster: removes what was restored.
  void Abandon();

 private:
  // The end of the archive.
  struct End {
    archive::HistoryId history;
    archive::Mark mark;

    friend bool operator==(const End&, const End&) = default;
  };

  void ListArchive();
  void OnSurveyed(const archive::Catalog& catalog);
  void Restore(const End& end);
  void ReportAndRepeat(lifecycle::ArchiveRead read);
  // Runs `work` in the lane, and then `then` with its value. Reports its error after `failure`.
  template <class Work, class Then>
  void Run(const char* failure, Work work, Then then);

  const Environment env_;
  const Report report_;
  io::Lifetime lifetime_;
  node::Timer timer_{env_.platform.loop()};
  std::optional<End> seen_;
  int quiet_surveys_ = 0;  // in a row that have found `seen_` again
  std::optional<End> restored_;
  std::vector<Endpoint> voters_;  // at `restored_`
};

}  // namespace metasrv::server
