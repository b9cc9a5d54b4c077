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

// Which threads of the stores a fault strikes. Each kind can hang while the others go on.
enum class DiskPart : std::uint8_t { kLog, kState, kLogReads, kOther };

class SimWorker;

// The disk of one machine: its file system, and the threads through which a process uses it. A job of such a thread
// runs in one event, after the time that its I/O takes. A process that dies leaves a drawn part of each job done.
// All decisions are drawn under the names "disk.*" with the node as the actor.
class SimDisk final : public Workers {
 public:
  struct Listener {
    std::function<void(DiskPart part)> on_job_begun;  // must not kill the node at once, but may schedule events
    std::function<void(FileCall call, const std::string& path)> on_call_from_loop;
  };

  SimDisk(World& world, NodeId node, const DiskFaults& faults = {});
  SimDisk(const SimDisk&) = delete;
  SimDisk& operator=(const SimDisk&) = delete;

  [[nodiscard]] SimFileSystem& files() { return files_; }
  [[nodiscard]] const SimFileSystem& files() const { return files_; }
  // For the process that began last. A worker must not outlive the disk.
  [[nodiscard]] std::unique_ptr<Worker> Start(const char* name) override;
  void SetListener(Listener listener) { listener_ = std::move(listener); }

  // --- Processes ---
  void BeginProcess(Actor actor);
  // The process dies, and the page cache lives on. World::Kill comes first.
  void KillProcess();
  // Whether an injected error has struck a job of the process that began last.
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  [[nodiscard]] bool has_run_out_of_space() const { return has_run_out_of_space_; }

  // --- Faults that the harness sets ---
  [[nodiscard]] const DiskFaults& faults() const { return faults_; }
  // Jobs take `factor` times as long from the next one on. Requires: factor > 0.
  void SetSlowdown(std::uint32_t factor);
  // Each write of the log takes this much longer.
  void SetExtraLatency(Duration latency) { extra_latency_ = latency; }
  // While stalled, no job of that part completes; those that are due complete when the stall ends.
  void SetStalled(bool stalled, DiskPart part);
  // The writes of both stores.
  void SetStalled(bool stalled);
  // What the file system reports as free. Calls fail for lack of space only when they are told to.
  void SetFreeBytes(std::uint64_t bytes) {
    files_.SetFreeBytes(bytes);
    ++space_change_count_;
  }
  [[nodiscard]] std::uint64_t free_bytes() const { return files_.free_bytes(); }
  // While this stays the same, a disk that is full has been so all the time.
  [[nodiscard]] std::uint64_t space_change_count() const { return space_change_count_; }
  // The next read, write or fsync in a job of that part fails with EIO.
  void FailNext(DiskPart part) { fails_next_[Index(part)] = true; }
  // The same for any call of any job, after `calls` more of them.
  void FailCallOfJob(std::uint64_t calls, int error) { job_fault_ = {calls, {.error = error}}; }
  // After `renames` more renames, and then `calls` more calls of the file system, the next one gets `fault`.
  void FailCall(std::uint64_t calls, CallFault fault, std::uint64_t renames = 0);
  // Takes FailCall back. Whether it has struck.
  bool EndFailCall();
  // Takes all of this back, and failures that have not struck yet.
  void Mend();

 private:
  friend class SimWorker;
  static constexpr std::size_t kParts = 4;
  struct OrderedFault {
    std::uint64_t calls_before = 0;
    CallFault fault;
    std::uint64_t renames_before = 0;

    // Counts `call`, and tells whether it gets the fault.
    bool IsDue(FileCall call);
  };

  [[nodiscard]] static std::size_t Index(DiskPart part) { return static_cast<std::size_t>(part); }
  [[nodiscard]] Duration DrawLatency(DiskPart part);
  // Returns how long the job has blocked (World::Block).
  [[nodiscard]] Duration RunJob(DiskPart part, Task job);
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
  std::optional<DiskPart> running_;  // of the job that runs
  std::array<std::uint64_t, kParts> job_counts_{};
  std::uint64_t transfer_count_ = 0;
  std::array<bool, kParts> stalled_{};
  std::array<bool, kParts> fails_next_{};
  std::optional<OrderedFault> job_fault_;
  std::optional<OrderedFault> call_fault_;
  bool has_call_fault_ = false;  // also after it has struck
  std::uint64_t space_change_count_ = 0;
  std::uint32_t slowdown_ = 1;
  Duration extra_latency_;
  bool has_failed_ = false;
  bool has_run_out_of_space_ = false;
};

}  // namespace metasrv::io
