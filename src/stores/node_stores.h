#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "common/ids.h"
#include "common/remedy.h"
#include "io/real/data_dir.h"
#include "io/real/directory/pinned_files.h"
#include "stores/backend.h"
#include "stores/damage.h"
#include "stores/new_content.h"
#include "stores/repair_record.h"
#include "stores/takeover.h"

namespace metasrv::stores {

struct NodeStoresOptions {
  std::string raft_dir;
  NodeId id;                     // for a directory that does not tell it
  std::vector<Endpoint> join{};  // refill a corrupt directory that does not name its voters
  Messages messages;
  // A conversion of databend-meta's files begins or has succeeded; may be empty.
  std::function<void(bool is_running)> on_takeover;
  std::function<void()> on_single_append;  // as in SegmentLogOptions
  std::function<void()> on_durable;        // as in StateOptions
};

// The data directory of a running node, with both stores open.
class NodeStores {
 public:
  explicit NodeStores(const Backend& backend) : files_(backend.files), backend_(backend.On(files_)) {}

  // Locks or creates the directory, makes what it finds durable, takes over the files of databend-meta, and recovers
  // both stores. Corrupt stores are set aside for empty ones, if other voters can refill them. Blocks. Errors: those of
  // DataDir, of the takeover and of the stores.
  [[nodiscard]] static io::Result<std::unique_ptr<NodeStores>> Open(const Backend& backend, NodeStoresOptions options,
                                                                    io::EventLoop& loop);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] io::StateStore& state() { return *state_; }

  // Names the durable state for scripts, off the loop. A failure is only a warning.
  void MarkSnapshot(std::string id);

  // Checks off the loop that the files of both stores are still at their paths. `done` runs on that thread.
  void CheckFiles(std::move_only_function<void(io::Result<void>)> done);

  // Used on the loop, or before it runs the node.
  [[nodiscard]] const RepairRecord& repair() const { return repair_; }
  // The remedy for a node that fails to refill its directory. Requires: it refills.
  [[nodiscard]] Remedy RemedyWithoutVoters() const;
  // Records the node's cluster and its other voters, off the loop. `has_place`: a committed membership counts this
  // directory, so the data that it replaces is removed. A failure is only a warning.
  void NotePlace(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool has_place);

  // As stores::NoteDamage, in the directory that this node has locked. Thread-safe.
  [[nodiscard]] Remedy NoteDamage(const std::string& damage) { return stores::NoteDamage(files_, raft_dir_, damage); }

  [[nodiscard]] const std::string& raft_dir() const { return raft_dir_; }
  // Begins new content beside the running node's, in the place of any earlier one. These two block, and are called off
  // the loop, one at a time. Errors: those of NewContent::Begin.
  [[nodiscard]] io::Result<NewContent*> BeginReplacement(const Backend& backend);
  void DropReplacement() { replacement_.reset(); }

  // Closes the stores, and keeps the lock. Called on the loop, or after it stopped.
  void Close();
  // Closes, and empties the directory. Errors: those of DataDir::Discard.
  [[nodiscard]] io::Result<void> Discard();
  // Closes, and puts the replacement in place. Requires: it is complete. Errors: those of NewContent::Commit.
  [[nodiscard]] io::Result<void> CommitReplacement();

 private:
  [[nodiscard]] io::Result<void> OpenDirectory(const NodeStoresOptions& options);
  [[nodiscard]] io::Result<void> OpenOrRepair(const NodeStoresOptions& options, io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenStores(const NodeStoresOptions& options, io::EventLoop& loop);

  io::PinnedFiles files_;
  const Backend backend_;
  std::string raft_dir_;
  RepairRecord repair_;
  Messages messages_;
  std::unique_ptr<io::DataDir> directory_;
  std::unique_ptr<io::LogStore> log_;
  std::unique_ptr<io::StateStore> state_;
  std::unique_ptr<io::Worker> marker_;
  std::unique_ptr<NewContent> replacement_;
};

}  // namespace metasrv::stores
