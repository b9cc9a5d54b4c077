#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/sim/disk/sim_file_system.h"
#include "io/sim/faults.h"
#include "io/sim/world.h"
#include "io/worker.h"

namespace metasrv::io {

// The groups of storage threads that a fault can target. Each group can hang while the others continue.
enum class DiskPart : std::uint8_t { kLog, kState, kLogReads, kOther };

class SimWorker;

// The disk of one simulated machine: its file system, and the worker threads through which a process uses it. A
// worker's job runs in one event, after the time that its I/O takes. A process that dies leaves a random part of each
// job done. All decisions are drawn under the names "disk.*" with the node as the actor.
class SimDisk final : public Workers {
 public:
  struct Listener {
    std::function<void(DiskPart part)> on_job_begun;  // must not kill the node at once, but may schedule events
    // Reports a blocking file call that the node has made on its event loop.
    std::function<void(FileCall call, const std::string& path)> on_call_from_loop;
  };

  SimDisk(World& world, NodeId node, const DiskFaults& faults = {});
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  [[nodiscard]] SimFileSystem& files() { return files_; }
  [[nodiscard]] const SimFileSystem& files() const { return files_; }
  // Starts a worker for the most recently started process. A worker must not outlive the disk.
  [[nodiscard]] std::unique_ptr<Worker> Start(const char* name) override;
  void SetListener(Listener listener) { listener_ = std::move(listener); }

  // --- Processes ---
  void BeginProcess(Actor actor);
  // Kills the process, but keeps the page cache. Requires: World::Kill was called first.
  void KillProcess();
  // Whether an injected error has hit a job of the most recently started process.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  [[nodiscard]] bool has_run_out_of_space() const { return has_run_out_of_space_; }

  // --- Faults that the harness sets ---
  [[nodiscard]] const DiskFaults& faults() const { return faults_; }
  // Makes jobs take `factor` times as long, from the next job on. Requires: factor > 0.
  void SetSlowdown(std::uint32_t factor);
  // Adds `latency` to each write of the log.
  void SetExtraLatency(Duration latency) { extra_latency_ = latency; }
  // While stalled, no job of `part` completes. Jobs that are due complete when the stall ends.
  void SetStalled(bool stalled, DiskPart part);
  // Stalls or resumes the writes of both the log store and the state store.
  void SetStalled(bool stalled);
  // Sets the free space that the file system reports. This fails no call: ENOSPC must be injected separately.
  void SetFreeBytes(std::uint64_t bytes) {
    files_.SetFreeBytes(bytes);
    ++space_change_count_;
  }
  [[nodiscard]] std::uint64_t free_bytes() const { return files_.free_bytes(); }
  // Counts the calls of SetFreeBytes. If the count has not changed, a disk that is full has been full throughout.
  [[nodiscard]] std::uint64_t space_change_count() const { return space_change_count_; }
  // Makes the next read, write or fsync in a job of `part` fail with EIO.
  void FailNext(DiskPart part) { fails_next_[Index(part)] = true; }
  // Lets the jobs make `calls` more file system calls of any kind, and fails the next one with the errno `error`.
  void FailCallOfJob(std::uint64_t calls, int error) { job_fault_ = {calls, {.error = error}}; }
  // Lets `renames` renames and then `calls` more file system calls pass, and injects `fault` into the next call.
  void FailCall(std::uint64_t calls, CallFault fault, std::uint64_t renames = 0);
  // Cancels FailCall. Returns whether its fault was injected.
  bool EndFailCall();
  // Ends the slowdown, the stalls of the stores, the lack of space and randomly slow jobs. Cancels a pending FailNext
  // or FailCallOfJob.
  void ClearFaults();

 private:
  friend class SimWorker;
  static constexpr std::size_t kParts = 4;
  struct ScheduledFault {
    std::uint64_t calls_before = 0;
    CallFault fault;
    std::uint64_t renames_before = 0;

    // Counts `call`, and returns whether it gets the fault.
    bool IsDue(FileCall call);
  };

  [[nodiscard]] static std::size_t Index(DiskPart part) { return static_cast<std::size_t>(part); }
  [[nodiscard]] Duration DrawLatency(DiskPart part);
  // Returns how long the job has blocked (World::Block).
  [[nodiscard]] Duration RunJob(DiskPart part, Closure job);
  [[nodiscard]] CallFault OnCall(FileCall call, const std::string& path);
  [[nodiscard]] CallFault FaultOf(FileCall call);
  [[nodiscard]] bool WritesHang() const { return stalled_[Index(DiskPart::kLog)] || stalled_[Index(DiskPart::kState)]; }

  World& world_;
  const NodeId node_;
  DiskFaults faults_;
  SimFileSystem files_;
  Listener listener_;
  Actor actor_;
  std::vector<SimWorker*> workers_;
  std::optional<DiskPart> running_;  // the part of the job that is running, if any
  std::array<std::uint64_t, kParts> job_counts_{};
  std::uint64_t transfer_count_ = 0;  // numbers the reads and writes, for the draw of short ones
  std::array<bool, kParts> stalled_{};
  std::array<bool, kParts> fails_next_{};
  std::optional<ScheduledFault> job_fault_;
  std::optional<ScheduledFault> call_fault_;
  bool has_call_fault_ = false;  // set by FailCall, and stays set after the fault was injected
  std::uint64_t space_change_count_ = 0;
  std::uint32_t slowdown_ = 1;
  Duration extra_latency_;
  bool has_failed_ = false;
  bool has_run_out_of_space_ = false;
};

}  // namespace metasrv::io
