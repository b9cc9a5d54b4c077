#pragma once

#include <functional>

#include "archive/bucket.h"
#include "io/task.h"
#include "lifecycle/lifecycle.h"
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
  const Environment env_;
  io::TaskOwner search_;
};

}  // namespace metasrv::server
