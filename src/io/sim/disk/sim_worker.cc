#include "io/sim/disk/sim_worker.h"

#include <utility>

namespace metasrv::io {

SimWorker::SimWorker(SimDisk& disk, DiskPart part) : disk_(disk), part_(part), actor_(disk.actor_) {
  disk_.workers_.push_back(this);
}

SimWorker::~SimWorker() {
  while (is_busy()) RunOne();
  disk_.world_.Cancel(event_);
  std::erase(disk_.workers_, this);
}

void SimWorker::Add(Task job) {
  jobs_.push_back(std::move(job));
  BeginNext();
}

void SimWorker::WaitForJobs(std::size_t jobs_max) {
  while (jobs_.size() > jobs_max) RunOne();
  BeginNext();
}

void SimWorker::RunOne() {
  disk_.world_.Cancel(std::exchange(event_, 0));
  is_due_ = false;
  Task job = std::move(jobs_.front());
  jobs_.pop_front();
  const Duration blocked = disk_.RunJob(part_, std::move(job));
  blocked_until_ = disk_.world_.now() + blocked;
}

void SimWorker::Resume() {
  if (!disk_.stalled_[SimDisk::Index(part_)] && std::exchange(is_due_, false)) Schedule(Duration());
}

void SimWorker::BeginNext() {
  if (jobs_.empty() || event_ != 0 || is_due_ || !disk_.world_.Alive(actor_)) return;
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
  is_due_ = disk_.stalled_[SimDisk::Index(part_)];
  if (is_due_) return;
  RunOne();
  BeginNext();
}

}  // namespace metasrv::io
