#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/ids.h"
#include "io/real/data_dir.h"
#include "stores/backend.h"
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
  std::function<void()> on_log_write;  // as in SegmentLogOptions
  std::function<void()> on_durable;    // as in StateOptions
};

// The data directory of a running node, with both stores open.
class NodeStores {
 public:
  // Locks or creates the directory, makes what it finds durable, takes over the files of databend-meta, and recovers
  // both stores. Corrupt stores are set aside for empty ones, if other voters can refill them. Blocks. Errors: those of
  // DataDir, of the takeover and of the stores.
  [[nodiscard]] static io::Result<std::unique_ptr<NodeStores>> Open(const Backend& backend, NodeStoresOptions options,
                                                                    io::EventLoop& loop);

  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] io::StateStore& state() { return *state_; }

  // Names the durable state for scripts, off the loop. A failure is only a warning.
  void MarkSnapshot(std::string id);

  // Used on the loop, or before it runs the node.
  [[nodiscard]] const RepairRecord& repair() const { return repair_; }
  // The remedy for a node that fails to refill its directory. Requires: it refills.
  [[nodiscard]] std::string RemedyWithoutVoters() const;
  // Records the node's cluster and its other voters, off the loop. `has_place`: a committed membership counts this
  // directory, so the data that it replaces is removed. A failure is only a warning.
  void NotePlace(NodeId node, ClusterId cluster, std::vector<Endpoint> voters, bool has_place);
  // As in damage.h.
  [[nodiscard]] std::string NoteDamage(const std::string& damage) const;

  // Closes the stores, and keeps the lock. Called on the loop, or after it stopped.
  void Close();
  // Closes, and empties the directory. Errors: those of DataDir::Discard.
  [[nodiscard]] io::Result<void> Discard();

 private:
  [[nodiscard]] io::Result<void> OpenDirectory(const Backend& backend, const NodeStoresOptions& options);
  [[nodiscard]] io::Result<void> OpenOrRepair(const Backend& backend, const NodeStoresOptions& options,
                                              io::EventLoop& loop);
  [[nodiscard]] io::Result<void> OpenStores(const Backend& backend, const NodeStoresOptions& options,
                                            io::EventLoop& loop);

  std::string raft_dir_;
  RepairRecord repair_;
  Messages messages_;
  std::unique_ptr<io::DataDir> directory_;
  std::unique_ptr<io::LogStore> log_;
  std::unique_ptr<io::StateStore> state_;
  std::unique_ptr<io::Worker> marker_;
};

}  // namespace metasrv::stores
