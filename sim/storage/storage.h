#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/sim/sim_machine.h"
#include "sim/checkers/verdict.h"
#include "sim/storage/log_ledger.h"
#include "sim/storage/observed_log_store.h"
#include "sim/storage/observed_state_store.h"
#include "sim/storage/offline.h"
#include "sim/world/probes.h"
#include "sm/mem_store.h"
#include "stores/node_stores.h"

namespace metasrv::sim {

inline constexpr Property kRestartable = {
    "every disk opens", "A node can be started from whatever a crash left on its disk.", "docs/internals/storage.md"};
inline constexpr Property kDamageStops = {
    "a damaged log is not used", "Damage to one file is harmless, or the node keeps its data aside or does not start.",
    "docs/internals/storage.md, K7"};
inline constexpr Property kRepairIsSmallest = {"a repair takes the smallest step",
                                               "A node repairs only what is corrupt, and keeps a log that is intact.",
                                               "docs/decisions/0045"};
inline constexpr Property kNoteIsHeeded = {
    "noted corruption is not served",
    "The start after a failed read does not use that state, if other voters can help.", "docs/decisions/0045"};
inline constexpr Property kLogKeepsAcknowledged = {
    "a log keeps what it acknowledged",
    "After a crash the files of a log hold every acknowledged batch, and a prefix of the later ones.",
    "docs/internals/storage.md, K3"};
inline constexpr Property kStateKeepsFlushed = {"a state keeps what it flushed",
                                                "A flush or an install completes only when a crash cannot undo it.",
                                                "docs/internals/storage.md, K2 and K9"};
inline constexpr Property kStateFollowsLog = {
    "a durable state follows the log", "A flush makes no entry durable in the state before it is durable in the log.",
    "docs/decisions/0052"};
inline constexpr Property kImportIsAtomic = {
    "an import is atomic",
    "An import, a takeover or a discard leaves the old content or the new one, and the new one once it has succeeded.",
    "docs/internals/storage.md, K13"};
inline constexpr Property kErrorIsNamed = {"a failed call is reported as such",
                                           "A failed file system call is never reported as corruption or as absence.",
                                           "docs/internals/storage.md, K7"};
inline constexpr Property kLoopAvoidsFiles = {"the loop makes no file system call",
                                              "Only threads beside a node's loop call the file system.",
                                              "docs/internals/storage.md, Threads"};

// What just happened on a disk, for faults that follow the protocol's durable steps.
enum class DiskStep : std::uint8_t {
  kLogIssued,
  kFirstWrite,  // issued: the disk gets its name
  kPurge,       // issued
  kLogDurable,
  kStaged,  // issued: a piece of the next state
  kFlushBegun,
  kInstallBegun,
  kInstalled,  // durably; the node may not know it yet
  kJobBegun,   // by a thread of the log or the state that writes
};

// All of it outlives the storage.
struct StorageContext {
  io::World& world;
  StorageShape shape;
  Verdict& verdict;
  Probes& probes;
};

// The data directory of one machine: production's stores on its simulated disk, and what they have promised. After
// every crash it reads the files back and checks these promises.
class Storage {
 public:
  // Everything on a disk, to be put into this machine or another one.
  struct Volume {
    io::SimFileSystem::Image files;
    LogLedger ledger;
    bool is_corrupt = false;
    std::optional<sm::PersistentMap> lost_state = {};
  };
  struct Listener {
    std::function<void(DiskStep step)> on_step;  // must not kill the node at once, but may schedule events
    ObservedLogStore::Listener log;
    ObservedStateStore::Changed on_state;
    std::function<void()> on_set_aside = [] {};  // a start has opened empty stores in the place of corrupt ones
  };

  Storage(const StorageContext& context, io::SimMachine& machine, Listener listener);

  // --- While no process runs ---
  // Fills an empty directory by an import, or by a takeover of files that databend-meta could have left.
  void Import(const DiskImage& image);
  // An empty disk.
  void Wipe() { Load({}, true); }
  // Without `is_synced` the volume is a copy that is still in the page cache.
  void Load(const Volume& volume, bool is_synced);

  // --- Processes. Starts that fail under a fault are repeated at once. ---
  // False when the node refuses its corrupt stores, or the verdict has failed. Requires: the machine was just powered
  // on.
  [[nodiscard]] bool Open(std::function<void()> on_durable, NodeId id = {}, std::vector<Endpoint> join = {});
  // The advice of the last start that has failed.
  [[nodiscard]] const Remedy& refusal() const { return refusal_; }
  [[nodiscard]] stores::NodeStores& directory() { return *stores_; }
  // True once, for the first start after a takeover. Production converts within that start, the simulator before it.
  [[nodiscard]] bool TakeIsConverted() { return std::exchange(is_converted_, false); }
  // Requires: the machine has ended its process, and the node is destroyed. True: the node has sealed a replacement of
  // a directory whose log is intact.
  bool Close();
  // For stores that take no virtual time.
  [[nodiscard]] stores::Backend ToolBackend(io::FileSystem& files);
  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] ObservedStateStore& state() { return *state_; }
  [[nodiscard]] const ObservedStateStore& state() const { return *state_; }

  // --- Faults ---
  // Reads of the log fail from now on, and a file is damaged when the process has ended. Requires: it runs.
  void CorruptLog();
  [[nodiscard]] bool is_corrupt() const { return is_corrupt_; }
  // What the state held when it became corrupt, or suspect. None once a start has a state again.
  [[nodiscard]] const std::optional<sm::PersistentMap>& lost_state() const { return lost_state_; }
  // Changes a row behind the node's back. False while a state is being installed.
  bool RotState(const std::string& key, std::string value);

  // --- What there is ---
  [[nodiscard]] const io::SimDisk& disk() const { return disk_; }
  [[nodiscard]] Volume TakeVolume() const;
  // What a start would find. Requires: no process runs.
  [[nodiscard]] const DiskImage& found() const { return found_; }
  // While no process runs, these four tell what a start would find.
  [[nodiscard]] const LogImage& IssuedLog() const { return stores_ ? ledger_.issued() : found_.log; }
  [[nodiscard]] const LogImage& DurableLog() const { return stores_ ? ledger_.acknowledged() : found_.log; }
  [[nodiscard]] const sm::Reader& IssuedState() const;
  [[nodiscard]] const sm::Reader& DurableState() const { return *durable_state_; }
  [[nodiscard]] std::size_t PendingLogWrites() const { return stores_ ? ledger_.pending_count() : 0; }

 private:
  using Attempt = std::function<io::Result<void>()>;

  // storage.cc
  [[nodiscard]] bool Start();
  [[nodiscard]] io::Result<void> OpenStores();
  [[nodiscard]] bool HasNote();
  void CheckRepair();
  void CheckSetAside();
  void Observe();
  void OnEngineSynced(io::SimEngineImages::Number number);
  void OnStatePromised(const std::optional<LogId>& last);
  [[nodiscard]] io::Result<DiskImage> ReadBack();
  [[nodiscard]] bool IsSealed();
  // Reads the files back, and checks them against the promises.
  void Recover();
  void Found(DiskImage image);
  void Damage();
  void CheckHarmless(io::SimFileSystem& damaged, const DiskImage& whole, const DiskImage& read);

  // storage_attempts.cc
  // Repeats `attempt` until no fault has struck it; `after_failure` checks what a failed one has left. The fault
  // strikes one of the first `calls_max` calls.
  io::Result<void> UnderFaults(std::uint64_t calls_max, const Attempt& attempt,
                               const std::function<void()>& after_failure);
  void RepeatUnsyncedCopy();
  void Replace(const DiskImage& next, const Attempt& attempt);
  [[nodiscard]] bool TakeOver(const DiskImage& image);

  void Broken(const Property& property, const std::string& detail);

  const StorageContext context_;
  io::SimMachine& machine_;
  io::SimDisk& disk_;
  const Listener listener_;
  Prng random_;
  io::InlineWorkers tool_workers_;

  LogLedger ledger_;
  std::optional<LogId> promised_state_;  // the last applied entry that no crash may lose
  DiskImage found_;                      // by the last look at the files
  std::optional<sm::MapReader> durable_state_;
  std::optional<io::Generation> durable_generation_;
  bool is_corrupt_ = false;  // the log is, or no start has shown yet that it is not
  bool awaits_damage_ = false;
  bool is_converted_ = false;
  std::optional<sm::PersistentMap> lost_state_;
  bool follows_failed_call_ = false;        // the last process met an injected error
  io::SimFileSystem::Image unsynced_copy_;  // until a start has synced it

  Remedy refusal_;
  bool is_noted_ = false;              // the present start has found a note of corruption
  stores::NodeStoresOptions options_;  // of the present process
  std::unique_ptr<stores::NodeStores> stores_;
  std::unique_ptr<ObservedLogStore> log_;
  std::unique_ptr<ObservedStateStore> state_;
};

}  // namespace metasrv::sim
