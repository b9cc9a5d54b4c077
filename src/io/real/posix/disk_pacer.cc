#include "io/real/posix/disk_pacer.h"

namespace metasrv::io {
namespace {

constexpr auto kBusyAfterWrite = std::chrono::milliseconds(100);
constexpr auto kTurnWaitMax = std::chrono::milliseconds(4);
constexpr std::size_t kStepBytesPerLogByte = 8;

}  // namespace

DiskPacer& DiskPacer::Get() {
  static DiskPacer pacer;
  return pacer;
}

void DiskPacer::OnLogWritten(std::size_t bytes) {
  {
    const MutexLock lock(mutex_);
    ++writes_;
    last_bytes_ = bytes;
    writer_ = std::this_thread::get_id();
    busy_until_ = std::chrono::steady_clock::now() + kBusyAfterWrite;
  }
  written_.notify_all();
}

bool DiskPacer::IsBusy() const {
  return writer_ != std::this_thread::get_id() && std::chrono::steady_clock::now() < busy_until_;
}

bool DiskPacer::IsLogBusy() {
  const MutexLock lock(mutex_);
  return IsBusy();
}

std::size_t DiskPacer::AwaitTurn() {
  MutexLock lock(mutex_);
  if (!IsBusy()) return SIZE_MAX;
  written_.wait_for(lock, kTurnWaitMax,
                    [this, seen = writes_]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return writes_ != seen; });
  return kStepBytesPerLogByte * last_bytes_;
}

}  // namespace metasrv::io
