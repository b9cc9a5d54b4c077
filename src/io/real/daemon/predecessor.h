#pragma once

#include <functional>
#include <string>

// A node serves for a while after SIGTERM, but scripts start the next process at once, as they can with upstream. So a
// stopping process marks its directory with a lock, and a start waits while that mark exists.
namespace metasrv::io {

// Marks `raft_dir` until this process ends.
void AnnounceStop(const std::string& raft_dir);

// Blocks while a stopping process uses `raft_dir`, or until `is_cancelled`. Calls `on_wait` once if there is a wait.
// Returns after a few seconds if another process uses the directory and goes on running.
void AwaitPredecessor(const std::string& raft_dir, const std::function<void()>& on_wait,
                      const std::function<bool()>& is_cancelled);

}  // namespace metasrv::io
