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
#include "stores/backend.h"
#include "stores/directory/data_dir.h"
#include "stores/directory/pinned_files.h"
#include "stores/open/corruption.h"
#include "stores/open/inspect.h"
#include "stores/open/new_content.h"
#include "stores/open/repair_record.h"
#include "stores/open/takeover.h"

namespace metasrv::stores {

struct NodeStoresOptions {
  std::string raft_dir;
  NodeId id;                     // used if the directory does not record a node id
  std::vector<Endpoint> join{};  // the peers that refill a corrupt directory that does not list its voters
  Messages messages;
  // Called when a conversion of upstream's files begins (true) and when it has succeeded (false). May be empty.
  std::function<void(bool is_running)> on_takeover;
  std::function<void()> on_single_append;  // passed on to io::SegmentLogOptions
  std::function<void()> on_durable;        // passed on to io::StateOptions
};

// The data directory of a running node, with its log and state stores open. The server opens it at each start, and uses
// it to record corruption and to replace the directory.
class NodeStores {
 public:
  explicit NodeStores(const Backend& backend) : files_(backend.files), backend_(backend.On(files_)) {}
  ~NodeStores();
  NodeStores(const NodeStores&) = delete;
  NodeStores& operator=(const NodeStores&) = delete;

  // Locks or creates the directory, fsyncs the files that it finds, and carries out what lifecycle::PlanOpen decides.
  // Blocks. Errors: those of DataDir, of the conversion of upstream's files, and of the stores.
  [[nodiscard]] static Opened<std::unique_ptr<NodeStores>> Open(const Backend& backend, NodeStoresOptions options,
                                                                io::EventLoop& loop);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] StateStore& state() { return *state_; }

  // Returns whether Open has converted upstream's files.
  [[nodiscard]] bool is_converted() const { return is_converted_; }

  // Marks the durable state as the snapshot `id`, for scripts that look for one. Runs in the background. A failure is
  // only logged as a warning.
  void MarkSnapshot(std::string id);

  // Checks in the background that the files of both stores are still at their paths. `done` runs on the background
  // thread.
  void CheckFiles(std::move_only_function<void(io::Result<void>)> done);

  // May be called only on the event loop, or before the loop runs the node.
  [[nodiscard]] const RepairRecord& record() const { return record_; }
  [[nodiscard]] io::Repair repair() const;
  // Returns the advice for a node that finds no voter to repair its data, or nullopt if its data is not corrupt.
  [[nodiscard]] std::optional<Remedy> RemedyWithoutVoters() const;
  // Records the node's cluster, the other voters and the outline of the state, in the background. `is_member` means
  // that an applied membership counts this directory. Corrupt data that was set aside is then read with `offline`, and
  // removed if the state contains all of it. A failure is only logged as a warning.
  void RecordMembership(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool is_member,
                        const Backend& offline);

  // Calls stores::NoteCorruption for the directory that this node has locked. Thread-safe.
  [[nodiscard]] Remedy NoteCorruption(const std::string& corruption) {
    return stores::NoteCorruption(files_, raft_dir_, corruption);
  }

  // Stores a leader's `verdict` that this directory's history has diverged, so that repair() returns it at later
  // starts. `voters` are those of that leader's cluster, if known. The write and `done` run on a background thread.
  // Errors: kIo, kNoSpace.
  void NoteVerdict(std::string verdict, std::vector<Endpoint> voters,
                   std::move_only_function<void(io::Result<void>)> done);
  // Removes the stored verdict in the background. A failure is only logged as a warning.
  void EndVerdict();

  // BeginReplacement starts new content next to the running node's, and discards any earlier replacement. It and
  // DropReplacement block, and must be called off the event loop, one at a time. Errors: those of NewContent::Begin.
  [[nodiscard]] io::Result<NewContent*> BeginReplacement(const Backend& backend);
  void DropReplacement() { replacement_.reset(); }

  // The next three functions make the next Open replace the directory. Only one of them is called, once, off the event
  // loop, after the node has stopped. Errors: kIo, kNoSpace, kIncompatible.
  //
  // Replaces the directory by the content from BeginReplacement. Requires: that content is complete.
  [[nodiscard]] io::Result<void> SealReplacement();
  // Replaces the directory by an empty one, whose node joins through `member`.
  [[nodiscard]] io::Result<void> Discard(NodeId node, const Endpoint& member);
  // Like Discard, but keeps the corrupt data in a renamed folder.
  [[nodiscard]] io::Result<void> SetAside(const Endpoint& member);

 private:
  [[nodiscard]] io::Result<void> OpenDirectory(const NodeStoresOptions& options);
  [[nodiscard]] Opened<void> FollowPlan(const NodeStoresOptions& options, io::EventLoop& loop);
  [[nodiscard]] io::Result<void> Convert(const NodeStoresOptions& options);
  [[nodiscard]] io::Result<void> AdoptFetchedState();
  [[nodiscard]] io::Result<void> PinFolders();
  [[nodiscard]] io::Result<void> OpenLog(const DataPaths& paths, const RecoveryOptions& recovery,
                                         const NodeStoresOptions& options, io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenStores(const DataPaths& paths, const NodeStoresOptions& options,
                                            io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenWithOutline(const Outline& outline, const NodeStoresOptions& options,
                                                 io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenEmpty(const NodeStoresOptions& options, io::EventLoop& loop);
  void WarnOfRepair(const std::string& action) const;
  [[nodiscard]] OpenError Refusal(lifecycle::OpenPlan plan, const lifecycle::DirectoryFacts& facts) const;
  [[nodiscard]] io::Result<void> SealEmpty(RepairRecord record, const Endpoint& member);
  [[nodiscard]] io::Result<void> RemoveIfCovered(std::uint64_t number, const sm::Epochs& epochs,
                                                 const Backend& offline);

  PinnedFiles files_;
  const Backend backend_;
  std::string raft_dir_;
  bool is_converted_ = false;
  RepairRecord record_;
  io::Corruption corruption_ = io::Corruption::kNone;
  std::string corruption_text_;
  std::string verdict_;
  Messages messages_;
  std::unique_ptr<DataDir> directory_;
  std::unique_ptr<DataImport> empty_;  // the directory of the temporary empty stores while the log is corrupt
  LogBarrier log_barrier_;
  std::unique_ptr<io::LogStore> log_;
  std::unique_ptr<StateStore> state_;
  std::unique_ptr<io::Worker> worker_;  // the background thread for snapshot marks, records and file checks
  std::unique_ptr<NewContent> replacement_;
};

}  // namespace metasrv::stores
