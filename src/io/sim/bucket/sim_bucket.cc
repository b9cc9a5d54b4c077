#include "io/sim/bucket/sim_bucket.h"

#include <algorithm>

#include "common/check.h"
#include "io/sim/bucket/sim_bucket_connection.h"
#include "io/sim/sim_clock.h"

namespace metasrv::io {

SimBucket::~SimBucket() {
  for (const auto& [id, event] : delayed_) world_->Cancel(event);
}

std::unique_ptr<ObjectStore> SimBucket::Connect() { return std::make_unique<SimBucketConnection>(*this, std::nullopt); }

std::unique_ptr<ObjectStore> SimBucket::Connect(NodeId node, const SimFileSystem& files) {
  CHECK(world_ != nullptr);
  return std::make_unique<SimBucketConnection>(*this,
                                               SimBucketConnection::Process{node, world_->Incarnation(node), &files});
}

void SimBucket::ClearFaults() {
  faults_ = {.latency_min = faults_.latency_min, .latency_max = faults_.latency_max};
  node_faults_.clear();
}

const BucketFaults& SimBucket::FaultsOf(NodeId node) const {
  const auto found = node_faults_.find(node);
  if (found == node_faults_.end()) return faults_;
  const std::optional<BucketFaults>& own = found->second;
  return own ? *own : faults_;
}

std::uint64_t SimBucket::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [name, object] : objects_) bytes += object.bytes.size();
  for (const auto& [id, upload] : uploads_) bytes += upload.bytes.size();
  for (const auto& [until, size] : unreleased_) bytes += world_->now() < until ? size : 0;
  return bytes;
}

void SimBucket::SetSpace(const BucketSpace& space) {
  CHECK(world_ != nullptr || space.release_delay == Duration());
  space_ = space;
  unreleased_.clear();
}

std::optional<std::uint64_t> SimBucket::free_bytes() const {
  if (!space_.is_measurable) return std::nullopt;
  return space_.capacity - std::min(space_.capacity, used_bytes());
}

Result<void> SimBucket::CheckCapacity(const std::string& name, std::size_t bytes) const {
  if (space_.capacity == UINT64_MAX || used_bytes() + bytes <= space_.capacity) return {};
  return std::unexpected(Error{ErrorKind::kNoSpace, "write " + name + ": the bucket is full"});
}

void SimBucket::Store(const std::string& name, std::string bytes) {
  Object& object = objects_[name];
  object.bytes = std::move(bytes);
  if (world_ != nullptr) {
    const auto elapsed = static_cast<std::uint64_t>(world_->now().micros() / 1000);
    object.modified = WallMillis(SimClock::kWallEpochMillis + elapsed);
  }
  if (observer_.on_put) observer_.on_put(name, object.bytes);
}

void SimBucket::Erase(const std::string& name) {
  const auto erased = objects_.extract(name);
  if (!erased) return;
  if (space_.release_delay > Duration())
    unreleased_.emplace_back(world_->now() + space_.release_delay, erased.mapped().bytes.size());
  if (observer_.on_delete) observer_.on_delete(name);
}

void SimBucket::Delay(Duration delay, std::function<void()> effect) {
  const std::uint64_t id = ++last_id_;
  delayed_[id] = world_->After(delay, [this, id, effect = std::move(effect)] {
    delayed_.erase(id);
    effect();
  });
}

}  // namespace metasrv::io
