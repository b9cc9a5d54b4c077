#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/sim/sim_machine.h"
#include "sim/base/probes.h"
#include "sim/base/verdict.h"
#include "sim/storage/log_ledger.h"
#include "sim/storage/observed_log_store.h"
#include "sim/storage/observed_state_store.h"
#include "sim/storage/offline.h"
#include "sm/mem_store.h"
#include "stores/open/node_stores.h"

namespace metasrv::sim {

inline constexpr Property kRestartable = {
    "every disk opens", "A node can be started from whatever a crash left on its disk.", "docs/internals/storage.md"};
inline constexpr Property kCorruptLogIsNotUsed = {
    "a damaged log is not used", "Damage to one file is harmless, or the node keeps its data aside or does not start.",
    "docs/internals/storage.md, K7"};
inline constexpr Property kRepairIsSmallest = {"a repair takes the smallest step",
                                               "A node repairs only what is corrupt, and keeps a log that is intact.",
                                               "docs/decisions/0045"};
inline constexpr Property kNotedCorruptionIsNotServed = {
    "noted corruption is not served",
    "The start after a failed read does not use that state, if other voters can help.", "docs/decisions/0045"};
inline constexpr Property kLastCopyIsSalvaged = {
    "a sole voter promises no refill",
    "A sole voter that finds corruption advises a salvage, because no other node can refill it.",
    "docs/decisions/0045"};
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

// What has just happened on a disk. Faults use these events to strike at the protocol's durable steps.
enum class DiskStep : std::uint8_t {
  kLogIssued,
  kFirstWrite,  // The write that stores the directory id was issued.
  kPurge,       // A purge of the log was issued.
  kLogDurable,
  kStaged,  // The write of a chunk of an incoming snapshot was issued.
  kFlushBegun,
  kInstallBegun,
  kInstalled,  // A snapshot is durably installed. The node may not know that yet.
  kJobBegun,   // A writing thread of the log or the state has begun a job.
};

// What a Storage borrows from its run. Everything here must outlive the Storage.
struct StorageContext {
  io::World& world;
  StorageShape shape;
  Verdict& verdict;
  Probes& probes;
};

// The data directory of one machine: production's stores on a simulated disk, and a record of what they have
// acknowledged as durable. After every crash it reads the files back, and checks that they hold all of that.
class Storage {
 public:
  // A snapshot of everything on a disk, which can be loaded into this machine or another one.
  struct Volume {
    io::SimFileSystem::Image files;
    LogLedger ledger;
    bool is_corrupt = false;
    std::optional<sm::PersistentMap> lost_state = {};
  };
  struct Listener {
    std::function<void(DiskStep step)> on_step;  // Must not kill the node at once, but may schedule events.
    ObservedLogStore::Listener log;
    ObservedStateStore::Changed on_state;
    std::function<void()> on_set_aside = [] {};  // A start has replaced corrupt stores by empty ones.
  };

  Storage(const StorageContext& context, io::SimMachine& machine, Listener listener);

  // --- While no process runs ---
  // Fills an empty directory with `image`, by an import or by a takeover of files in upstream's format.
  void Import(const DiskImage& image);
  // Replaces the disk by an empty one.
  void Wipe() { Load({}, true); }
  // Replaces the disk's content by `volume`. Unless `is_synced` is set, the content is only in the page cache, like a
  // fresh copy.
  void Load(const Volume& volume, bool is_synced);

  // --- Starting and ending a process ---
  // Opens the stores, and retries at once if an injected fault makes that fail. Returns false if the node refuses its
  // corrupt stores, or a checker has failed. Requires: the machine was just powered on.
  [[nodiscard]] bool Open(std::function<void()> on_durable, NodeId id = {}, std::vector<Endpoint> join = {});
  // The remedy that the last failed start has advised.
  [[nodiscard]] const Remedy& refusal() const { return refusal_; }
  [[nodiscard]] stores::NodeStores& directory() { return *stores_; }
  // Returns true once, for the first start after a takeover. Production converts upstream's files within that start,
  // but the simulator has done so before it.
  [[nodiscard]] bool TakeIsConverted() { return std::exchange(is_converted_, false); }
  // Closes the stores and checks their files. Returns true if the node has sealed a replacement for a directory whose
  // log is intact, so that the next start finds new content. Requires: the machine has ended its process, and the node
  // is destroyed.
  bool Close();
  // Returns a backend on `files` for offline work, which takes no virtual time.
  [[nodiscard]] stores::Backend ToolBackend(io::FileSystem& files);
  [[nodiscard]] io::LogStore& log() { return *log_; }
  [[nodiscard]] ObservedStateStore& state() { return *state_; }
  [[nodiscard]] const ObservedStateStore& state() const { return *state_; }

  // --- Faults ---
  // Makes reads of the log fail from now on. When the process has ended, a file of the log or the state is corrupted.
  // Requires: a process is running.
  void CorruptLog();
  // Makes the process note corruption when it ends, although its files are intact. It does so only if the node has the
  // only vote by then. Requires: a process is running.
  void MisreadOnce() { has_misread_ = true; }
  [[nodiscard]] bool is_corrupt() const { return is_corrupt_; }
  // What the state held when it became corrupt or suspect. It is nullopt again once a start has a usable state.
  [[nodiscard]] const std::optional<sm::PersistentMap>& lost_state() const { return lost_state_; }
  // Overwrites a row of the state without the node's knowledge. Returns false if it cannot, such as during a snapshot
  // install or in a corrupt directory.
  bool CorruptRow(const std::string& key, std::string value);

  // --- Inspection ---
  [[nodiscard]] const io::SimDisk& disk() const { return disk_; }
  [[nodiscard]] Volume TakeVolume() const;
  // Returns what a start would find. Requires: no process is running.
  [[nodiscard]] const DiskImage& found() const { return found_; }
  // "Issued" includes writes that are not yet durable. While no process is running, the next four functions return what
  // a start would find.
  [[nodiscard]] const LogImage& IssuedLog() const { return stores_ ? ledger_.issued() : found_.log; }
  [[nodiscard]] const LogImage& DurableLog() const { return stores_ ? ledger_.acknowledged() : found_.log; }
  [[nodiscard]] const sm::Reader& IssuedState() const;
  // Returns whether the directory has neither an entry nor a state.
  [[nodiscard]] bool IsEmpty() const;
  // Returns whether an export would find neither data nor corruption.
  [[nodiscard]] bool LooksEmpty() const { return IsEmpty() && !is_corrupt_ && !lost_state_; }
  [[nodiscard]] const sm::Reader& DurableState() const { return *durable_state_; }
  [[nodiscard]] std::size_t PendingLogWrites() const { return stores_ ? ledger_.pending_count() : 0; }

 private:
  using Attempt = std::function<io::Result<void>()>;

  // Defined in storage.cc.
  [[nodiscard]] bool Start();
  [[nodiscard]] io::Result<void> OpenStores();
  [[nodiscard]] bool HasCorruptionNote();
  void CheckRepair();
  void CheckSetAside();
  void AttachObservers();
  void OnEngineSynced(io::SimEngineImages::Number number);
  void OnStatePromised(const std::optional<LogId>& last);
  [[nodiscard]] io::Result<DiskImage> ReadBack();
  [[nodiscard]] bool IsSealed();
  // Reads the files back, and checks that they hold everything that the stores have acknowledged.
  void ReadBackAndCheck();
  void SetFound(DiskImage image);
  void CorruptFiles();
  void NoteMisread();
  void CheckHarmless(io::SimFileSystem& corrupted, const DiskImage& whole, const DiskImage& read);

  // Defined in storage_attempts.cc.
  //
  // Repeats `attempt` until no injected fault makes it fail. A fault hits one of the first `calls_max` file system
  // calls. `after_failure` checks what each failed attempt has left.
  io::Result<void> RetryUnderFaults(std::uint64_t calls_max, const Attempt& attempt,
                                    const std::function<void()>& after_failure);
  void RepeatUnsyncedCopy();
  void ReplaceContent(const DiskImage& next, const Attempt& attempt);
  [[nodiscard]] bool TakeOver(const DiskImage& image);

  void Broken(const Property& property, const std::string& detail);

  const StorageContext context_;
  io::SimMachine& machine_;
  io::SimDisk& disk_;
  const Listener listener_;
  Prng random_;
  io::InlineWorkers tool_workers_;

  LogLedger ledger_;
  std::optional<LogId> promised_state_;  // The last applied entry that no crash may lose.
  DiskImage found_;                      // The content of the files when they were last read.
  std::optional<sm::MapReader> durable_state_;
  std::optional<stores::Generation> durable_generation_;
  bool is_corrupt_ = false;             // The log is corrupt, or no start has shown yet that it is intact.
  bool is_corruption_pending_ = false;  // CorruptLog was called, and Close has yet to corrupt a file.
  bool has_misread_ = false;            // MisreadOnce was called for the current process.
  bool is_converted_ = false;           // A takeover has filled the directory, and no start has followed.
  std::optional<sm::PersistentMap> lost_state_;
  bool follows_failed_call_ = false;        // The last process got an injected I/O error.
  io::SimFileSystem::Image unsynced_copy_;  // A copied volume that no start has fsynced yet.

  Remedy refusal_;
  bool has_corruption_note_ = false;   // The current start has found a corruption marker on the disk.
  stores::NodeStoresOptions options_;  // The options of the current process.
  std::unique_ptr<stores::NodeStores> stores_;
  std::unique_ptr<ObservedLogStore> log_;
  std::unique_ptr<ObservedStateStore> state_;
};

}  // namespace metasrv::sim
