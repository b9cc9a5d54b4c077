#include "io/sim/disk/sim_disk.h"

#include <cerrno>
#include <cstddef>
#include <deque>
#include <string_view>
#include <utility>

#include "common/check.h"

namespace metasrv::io {
namespace {

constexpr DrawKind kSeed("disk.seed");
constexpr std::array kLatency = {DrawKind("disk.sync"), DrawKind("disk.flush"), DrawKind("disk.read"),
                                 DrawKind("disk.other")};
constexpr std::array kSlow = {DrawKind("disk.slow_sync"), DrawKind("disk.slow_flush"), DrawKind("disk.slow_read")};
constexpr DrawKind kReadDelay("disk.read_delay");
constexpr DrawKind kStateJobSize("disk.state_job_size");
constexpr DrawKind kShort("disk.short");
constexpr DrawKind kCallsBeforeDeath("disk.calls_before_death");
// The longest job, which creates a log file, makes about this many file system calls.
constexpr std::uint64_t kJobCallsMax = 12;

DiskPart PartOfThread(std::string_view name) {
  if (name == "raft-log" || name == "log-files") return DiskPart::kLog;
  if (name == "state-flush" || name == "state-install") return DiskPart::kState;
  return name == "log-reader" ? DiskPart::kLogReads : DiskPart::kOther;
}

}  // namespace

// A thread of a simulated process that uses its SimDisk.
class SimWorker final : public Worker {
 public:
  SimWorker(SimDisk& disk, DiskPart part);
  ~SimWorker() override;
  SimWorker(const SimWorker&) = delete;
  SimWorker& operator=(const SimWorker&) = delete;

  void Add(Closure job) override;
  // Runs the excess jobs at once, without advancing the time.
  void WaitForJobs(std::size_t jobs_max) override;

  [[nodiscard]] bool is_busy() const { return !jobs_.empty(); }
  // Requires: is_busy().
  void RunOne();
  // Continues with the job that a stall has held, if the stall has ended.
  void Resume();

 private:
  void BeginNext();
  void Schedule(Duration delay);
  void OnDue();

  SimDisk& disk_;
  const DiskPart part_;
  const Actor actor_;
  std::deque<Closure> jobs_;
  EventId event_ = 0;              // the scheduled run of the first job; 0 if none
  bool is_held_by_stall_ = false;  // the first job is due, but its DiskPart is stalled
  Instant blocked_until_;          // the previous job blocks the thread until then
};

SimWorker::SimWorker(SimDisk& disk, DiskPart part) : disk_(disk), part_(part), actor_(disk.actor_) {
  disk_.workers_.push_back(this);
}

SimWorker::~SimWorker() {
  while (is_busy()) RunOne();
  disk_.world_.Cancel(event_);
  std::erase(disk_.workers_, this);
}

void SimWorker::Add(Closure job) {
  jobs_.push_back(std::move(job));
  BeginNext();
}

void SimWorker::WaitForJobs(std::size_t jobs_max) {
  while (jobs_.size() > jobs_max) RunOne();
  BeginNext();
}

void SimWorker::RunOne() {
  disk_.world_.Cancel(std::exchange(event_, 0));
  is_held_by_stall_ = false;
  Closure job = std::move(jobs_.front());
  jobs_.pop_front();
  const Duration blocked = disk_.RunJob(part_, std::move(job));
  blocked_until_ = disk_.world_.now() + blocked;
}

void SimWorker::Resume() {
  if (disk_.stalled_[SimDisk::Index(part_)] || !is_held_by_stall_) return;
  is_held_by_stall_ = false;
  Schedule(Duration());
}

void SimWorker::BeginNext() {
  if (jobs_.empty() || event_ != 0 || is_held_by_stall_ || !disk_.world_.Alive(actor_)) return;
  Schedule(disk_.DrawLatency(part_));
  if (disk_.listener_.on_job_begun) disk_.listener_.on_job_begun(part_);
}

void SimWorker::Schedule(Duration delay) {
  World& world = disk_.world_;
  event_ = world.At(world.now() + delay, actor_, EventKind::kDisk, SimDisk::Index(part_), [this] { OnDue(); });
}

void SimWorker::OnDue() {
  event_ = 0;
  if (const Instant now = disk_.world_.now(); now < blocked_until_) return Schedule(blocked_until_ - now);
  is_held_by_stall_ = disk_.stalled_[SimDisk::Index(part_)];
  if (is_held_by_stall_) return;
  RunOne();
  BeginNext();
}

bool SimDisk::ScheduledFault::IsDue(FileCall call) {
  if (renames_before == 0) return calls_before-- == 0;
  if (call == FileCall::kRename) --renames_before;
  return false;
}

SimDisk::SimDisk(World& world, NodeId node, const DiskFaults& faults)
    : world_(world), node_(node), faults_(faults), files_(world.draws().RawAt(kSeed, ActorOf(node), 0), faults.traits) {
  files_.SetInterceptor([this](FileCall call, const std::string& path) { return OnCall(call, path); });
}

std::unique_ptr<Worker> SimDisk::Start(const char* name) {
  return std::make_unique<SimWorker>(*this, PartOfThread(name));
}

void SimDisk::BeginProcess(Actor actor) {
  actor_ = actor;
  has_failed_ = has_run_out_of_space_ = false;
  files_.Restart();
}

void SimDisk::KillProcess() {
  // In half of the cases, the process dies before any queued job has begun.
  const std::uint64_t calls = world_.draws().Between(kCallsBeforeDeath, ActorOf(node_), 0, 2 * kJobCallsMax);
  if (calls <= kJobCallsMax) {
    FailCall(calls * calls / kJobCallsMax, {.halts = true});
    for (std::size_t i = 0; i < workers_.size(); ++i) {
      SimWorker& worker = *workers_[(i + calls) % workers_.size()];
      if (worker.is_busy()) worker.RunOne();
    }
  }
  files_.Halt();
  EndFailCall();
}

void SimDisk::FailCall(std::uint64_t calls, CallFault fault, std::uint64_t renames) {
  call_fault_ = {calls, fault, renames};
  has_call_fault_ = true;
}

bool SimDisk::EndFailCall() {
  const bool was_injected = has_call_fault_ && !call_fault_.has_value();
  call_fault_.reset();
  has_call_fault_ = false;
  return was_injected;
}

void SimDisk::SetSlowdown(std::uint32_t factor) {
  CHECK_GT(factor, 0U);
  if (slowdown_ == factor) return;
  slowdown_ = factor;
  world_.Remark(MarkKind::kDisk, node_, {}, factor);
}

void SimDisk::SetStalled(bool stalled, DiskPart part) {
  const bool hung = WritesHang();
  stalled_[Index(part)] = stalled;
  if (WritesHang() != hung) world_.Remark(MarkKind::kDisk, node_, {}, hung ? slowdown_ : 0);
  for (SimWorker* worker : workers_) worker->Resume();
}

void SimDisk::SetStalled(bool stalled) {
  SetStalled(stalled, DiskPart::kLog);
  SetStalled(stalled, DiskPart::kState);
}

void SimDisk::ClearFaults() {
  SetSlowdown(1);
  SetStalled(false);
  SetStalled(false, DiskPart::kLogReads);
  SetFreeBytes(UINT64_MAX);
  fails_next_ = {};
  job_fault_.reset();
  faults_.slow_ppm = faults_.read_slow_ppm = 0;
}

Duration SimDisk::DrawLatency(DiskPart part) {
  Draws& draws = world_.draws();
  const DrawActor actor = ActorOf(node_);
  const std::uint64_t number = job_counts_[Index(part)]++;
  const auto between = [&](const DrawKind& kind, Duration low, Duration high) {
    return draws.BetweenAt(kind, actor, number, low, high);
  };
  const DrawKind& kind = kLatency[Index(part)];
  if (part == DiskPart::kOther) return between(kind, faults_.read_min, faults_.read_max);
  const DrawKind& slow = kSlow[Index(part)];
  if (part == DiskPart::kLogReads) {
    const bool is_slow = draws.ChanceAt(slow, actor, number, faults_.read_slow_ppm);
    return between(kind, faults_.read_min, faults_.read_max) +
           (is_slow ? between(kReadDelay, Duration(), faults_.read_slow_max) : Duration());
  }
  // A flush or a snapshot install consists of several jobs, most of which are short.
  if (part == DiskPart::kState && draws.BetweenAt(kStateJobSize, actor, number, 0, 2) != 0) {
    return between(kind, faults_.read_min, faults_.read_max) * slowdown_;
  }
  const Duration base = part == DiskPart::kLog ? between(kind, faults_.sync_min, faults_.sync_max) + extra_latency_
                                               : between(kind, faults_.flush_min, faults_.flush_max);
  return base * slowdown_ * (draws.ChanceAt(slow, actor, number, faults_.slow_ppm) ? faults_.slow_factor : 1);
}

Duration SimDisk::RunJob(DiskPart part, Closure job) {
  const std::optional<DiskPart> outer = std::exchange(running_, part);
  const Duration blocked = world_.RunJob(std::move(job));
  running_ = outer;
  return blocked;
}

CallFault SimDisk::OnCall(FileCall call, const std::string& path) {
  if (world_.IsTurnOf(node_) && listener_.on_call_from_loop) listener_.on_call_from_loop(call, path);
  world_.Mix(static_cast<std::uint64_t>(call));
  if (call_fault_ && call_fault_->IsDue(call)) return std::exchange(call_fault_, std::nullopt)->fault;
  const CallFault fault = FaultOf(call);
  has_failed_ |= fault.error != 0;
  has_run_out_of_space_ |= fault.error == ENOSPC || fault.error == EDQUOT;
  return fault;
}

CallFault SimDisk::FaultOf(FileCall call) {
  if (running_ && job_fault_ && job_fault_->IsDue(call)) return std::exchange(job_fault_, std::nullopt)->fault;
  const bool transfers = call == FileCall::kRead || call == FileCall::kWrite;
  if ((transfers || call == FileCall::kSync) && running_ && fails_next_[Index(*running_)]) {
    fails_next_[Index(*running_)] = false;
    return {.error = EIO};
  }
  return {.is_short =
              transfers && world_.draws().ChanceAt(kShort, ActorOf(node_), transfer_count_++, faults_.short_ppm)};
}

}  // namespace metasrv::io
