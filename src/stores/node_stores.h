#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"
#include "common/remedy.h"
#include "io/directory_record.h"
#include "io/real/data_dir.h"
#include "io/real/directory/pinned_files.h"
#include "stores/backend.h"
#include "stores/corruption.h"
#include "stores/inspect.h"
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
  ~NodeStores();
  NodeStores(const NodeStores&) = delete;
  NodeStores& operator=(const NodeStores&) = delete;

  // Locks or creates the directory, makes what it finds durable, and carries out what lifecycle::PlanOpen decides.
  // Blocks. Errors: those of DataDir, of the takeover and of the stores.
  [[nodiscard]] static Opened<std::unique_ptr<NodeStores>> Open(const Backend& backend, NodeStoresOptions options,
                                                                io::EventLoop& loop);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] io::StateStore& state() { return *state_; }

  // Open has converted upstream's files.
  [[nodiscard]] bool is_converted() const { return is_converted_; }

  // Names the durable state for scripts, off the loop. A failure is only a warning.
  void MarkSnapshot(std::string id);

  // Checks off the loop that the files of both stores are still at their paths. `done` runs on that thread.
  void CheckFiles(std::move_only_function<void(io::Result<void>)> done);

  // Used on the loop, or before it runs the node.
  [[nodiscard]] const RepairRecord& record() const { return record_; }
  [[nodiscard]] io::Repair repair() const;
  // The remedy for a node that finds no voter to repair its data; none if that is not corrupt.
  [[nodiscard]] std::optional<Remedy> RemedyWithoutVoters() const;
  // Records the node's cluster, its other voters and the outline of its state, off the loop. `has_place`: an applied
  // membership counts this directory. The data that it replaces is then read with `offline`, and removed if the state
  // contains it. A failure is only a warning.
  void NotePlace(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool has_place, const Backend& offline);

  // As stores::NoteCorruption, in the directory that this node has locked. Thread-safe.
  [[nodiscard]] Remedy NoteCorruption(const std::string& corruption) {
    return stores::NoteCorruption(files_, raft_dir_, corruption);
  }

  // Stores `verdict` for repair() of later starts, off the loop. `voters`: of the cluster that has convicted the
  // directory, if they are known. `done` runs on that thread. Errors: kIo, kNoSpace.
  void NoteVerdict(std::string verdict, std::vector<Endpoint> voters,
                   std::move_only_function<void(io::Result<void>)> done);
  // Removes it, off the loop. A failure is only a warning.
  void EndVerdict();

  [[nodiscard]] const std::string& raft_dir() const { return raft_dir_; }
  // Begins new content beside the running node's, in the place of any earlier one. These two block, and are called off
  // the loop, one at a time. Errors: those of NewContent::Begin.
  [[nodiscard]] io::Result<NewContent*> BeginReplacement(const Backend& backend);
  void DropReplacement() { replacement_.reset(); }

  // These three make the next Open replace the directory. One of them is called once, off the loop, after the node has
  // stopped. Errors: kIo, kNoSpace, kIncompatible.
  // By the replacement. Requires: it is complete.
  [[nodiscard]] io::Result<void> SealReplacement();
  // By an empty one, whose node joins through `member`.
  [[nodiscard]] io::Result<void> Discard(NodeId node, const Endpoint& member);
  // The same, and the corrupt data is kept.
  [[nodiscard]] io::Result<void> SetAside(const Endpoint& member);

 private:
  [[nodiscard]] io::Result<void> OpenDirectory(const NodeStoresOptions& options);
  [[nodiscard]] Opened<void> FollowPlan(const NodeStoresOptions& options, io::EventLoop& loop);
  [[nodiscard]] io::Result<void> Convert(const NodeStoresOptions& options);
  [[nodiscard]] io::Result<void> AdoptFetchedState();
  [[nodiscard]] io::Result<void> PinFolders();
  [[nodiscard]] io::Result<void> OpenLog(const io::DataPaths& paths, const io::RecoveryOptions& recovery,
                                         const NodeStoresOptions& options, io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenStores(const io::DataPaths& paths, const NodeStoresOptions& options,
                                            io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenWithOutline(const Outline& outline, const NodeStoresOptions& options,
                                                 io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenEmpty(const NodeStoresOptions& options, io::EventLoop& loop);
  void WarnOfRepair(const std::string& action) const;
  [[nodiscard]] OpenError Refusal(lifecycle::OpenPlan plan, const lifecycle::DirectoryFacts& facts) const;
  [[nodiscard]] io::Result<void> SealEmpty(RepairRecord record, const Endpoint& member);
  [[nodiscard]] io::Result<void> RemoveIfCovered(std::uint64_t number, const sm::Epochs& epochs,
                                                 const Backend& offline);

  io::PinnedFiles files_;
  const Backend backend_;
  std::string raft_dir_;
  bool is_converted_ = false;
  RepairRecord record_;
  io::Corruption corruption_ = io::Corruption::kNone;
  std::string corruption_text_;
  std::string verdict_;
  Messages messages_;
  std::unique_ptr<io::DataDir> directory_;
  std::unique_ptr<io::DataImport> empty_;  // holds the stores while the log is corrupt
  io::LogBarrier log_barrier_;
  std::unique_ptr<io::LogStore> log_;
  std::unique_ptr<io::StateStore> state_;
  std::unique_ptr<io::Worker> marker_;
  std::unique_ptr<NewContent> replacement_;
};

}  // namespace metasrv::stores
