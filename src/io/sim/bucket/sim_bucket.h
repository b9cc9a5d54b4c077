#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/object_store.h"
#include "io/sim/disk/sim_file_system.h"
#include "io/sim/world.h"

namespace metasrv::io {

// Rates are per call, in parts per million. `fail_ppm = 1'000'000` is an outage.
struct BucketFaults {
  Duration latency_min = Duration::Millis(1);
  Duration latency_max = Duration::Millis(20);
  std::uint32_t stall_ppm = 0;  // the call takes up to `stall_max` longer, whatever its outcome
  Duration stall_max = Duration::Seconds(30);
  std::uint32_t fail_ppm = 0;         // the call fails without an effect
  std::uint32_t lose_answer_ppm = 0;  // the call takes effect, but reports a failure
  std::uint32_t late_ppm = 0;         // the call fails, and takes effect up to `delay_max` later
  std::uint32_t repeat_ppm = 0;       // the call takes effect again up to `delay_max` later, even after a success
  Duration delay_max = Duration::Seconds(10);
};

// A write that would make the objects and the unfinished uploads larger than `capacity` fails with kNoSpace.
struct BucketSpace {
  std::uint64_t capacity = UINT64_MAX;
  bool is_measurable = false;  // FreeBytes reports the free space, as for a directory
  Duration release_delay{};    // how long deleted objects still count, as under a snapshot or a lazy quota
};

// A simulated bucket that all nodes share. A call reads or changes the content at once, in the event of the calling
// job. The job then blocks for the latency (World::Block), so a node that dies meanwhile never sees the response. Late
// and repeated effects outlive the node. Decisions are drawn under the names "bucket.*" with the node as the actor.
//
// The bucket must outlive its connections, and a connection must outlive its uploads.
class SimBucket {
 public:
  struct Object {
    std::string bytes;
    std::optional<WallMillis> modified;  // by the simulation's true time, without clock skew
  };
  using Objects = std::map<std::string, Object>;
  // Callbacks that run after a change of the content. Either may be empty.
  struct Observer {
    std::function<void(const std::string& name, std::string_view bytes)> on_put;  // for repeated writes too
    std::function<void(const std::string& name)> on_delete;                       // only if the object was present
  };

  // A bucket without a World has no faults and no modification times.
  SimBucket() = default;
  explicit SimBucket(World& world, const BucketFaults& faults = {}) : world_(&world), faults_(faults) {}
  ~SimBucket();
  SimBucket(const SimBucket&) = delete;
  SimBucket& operator=(const SimBucket&) = delete;

  // Returns a connection for tests and checkers. Its calls take no time, have no faults, and may be made from anywhere.
  [[nodiscard]] std::unique_ptr<ObjectStore> Connect();
  // Returns a connection for the running process of `node`, whose disk has `files`. A call on the node's event loop
  // fails a CHECK. A job that a crash interrupts still makes a random number of calls. Requires: the bucket has a
  // World.
  [[nodiscard]] std::unique_ptr<ObjectStore> Connect(NodeId node, const SimFileSystem& files);

  // Applies from the next call on. Stalls that have begun, and delayed effects, are not cancelled.
  void SetFaults(const BucketFaults& faults) { faults_ = faults; }
  // Overrides the bucket's faults for the connections of one node. nullopt removes the override.
  void SetFaults(NodeId node, const std::optional<BucketFaults>& faults) { node_faults_[node] = faults; }
  [[nodiscard]] const BucketFaults& faults() const { return faults_; }
  // Removes the faults of the bucket and of all nodes, except the bucket's latency.
  void ClearFaults();
  // With this probability, one of the last few changes of the bucket is repeated right before a call, and so in the
  // middle of the next upload or cleanup.
  void SetStragglers(std::uint32_t ppm) { straggler_ppm_ = ppm; }
  void SetSpace(const BucketSpace& space);
  void SetVersioned(bool is_versioned) { is_versioned_ = is_versioned; }
  void SetObserver(Observer observer) { observer_ = std::move(observer); }

  // Replaces the content without notifying the observer.
  void Load(Objects objects) { objects_ = std::move(objects); }

  [[nodiscard]] const Objects& objects() const { return objects_; }
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] std::optional<std::uint64_t> free_bytes() const;
  [[nodiscard]] std::size_t unfinished_upload_count() const { return uploads_.size(); }
  [[nodiscard]] std::uint64_t call_count(NodeId node) const {
    return call_counts_.contains(node) ? call_counts_.at(node) : 0;
  }
  // The number of late and repeated effects that have not happened yet.
  [[nodiscard]] std::size_t delayed_count() const { return delayed_.size(); }
  // The process whose call takes effect now. nullopt for a late or repeated effect, and for the harness.
  [[nodiscard]] std::optional<Actor> caller() const { return caller_; }

 private:
  friend class SimBucketConnection;
  friend class SimBucketUpload;
  struct Upload {
    std::string name;
    std::string bytes;
  };

  [[nodiscard]] const BucketFaults& FaultsOf(NodeId node) const;
  [[nodiscard]] Result<void> CheckCapacity(const std::string& name, std::size_t bytes) const;
  void Store(const std::string& name, std::string bytes);
  void Erase(const std::string& name);
  void Delay(Duration delay, std::function<void()> effect);

  World* const world_ = nullptr;
  BucketFaults faults_;
  std::map<NodeId, std::optional<BucketFaults>> node_faults_;
  std::map<NodeId, std::uint64_t> call_counts_;
  BucketSpace space_;
  std::vector<std::pair<Instant, std::uint64_t>> unreleased_;  // deleted objects: release time and size
  std::optional<Actor> caller_;
  bool is_versioned_ = false;
  Observer observer_;
  Objects objects_;
  std::map<std::uint64_t, Upload> uploads_;
  std::map<std::uint64_t, EventId> delayed_;
  std::uint32_t straggler_ppm_ = 0;
  std::deque<std::function<void()>> last_effects_;  // kept only for stragglers
  std::uint64_t last_id_ = 0;                       // the last id given to an upload or a delayed effect
};

}  // namespace metasrv::io
