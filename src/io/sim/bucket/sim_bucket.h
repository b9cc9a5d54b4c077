#pragma once

#include <cstdint>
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
  std::uint32_t fail_ppm = 0;         // fails without an effect
  std::uint32_t lose_answer_ppm = 0;  // takes effect, and fails
  std::uint32_t late_ppm = 0;         // fails, and takes effect up to `delay_max` afterwards
  std::uint32_t repeat_ppm = 0;       // takes effect once more, up to `delay_max` afterwards, even if it has succeeded
  Duration delay_max = Duration::Seconds(10);
};

// A write that would make the objects and the unfinished uploads larger than `capacity` fails with kNoSpace.
struct BucketSpace {
  std::uint64_t capacity = UINT64_MAX;
  bool is_measurable = false;  // as a directory's
  Duration release_delay{};    // deleted objects still count so long, as under a snapshot or a lazy quota
};

// The content of a bucket that all nodes share. A call reads or changes it in the event of the job that makes the call,
// and the job then blocks (World::Block): a node that dies meanwhile never sees the answer. Late and repeated effects
// outlive the node. Decisions are drawn under the names "bucket.*" with the node as the actor.
//
// Must outlive its connections, and they their uploads.
class SimBucket {
 public:
  struct Object {
    std::string bytes;
    std::optional<WallMillis> modified;  // the world's true time
  };
  using Objects = std::map<std::string, Object>;
  // Called after the change. Either may be empty.
  struct Observer {
    std::function<void(const std::string& name, std::string_view bytes)> on_put;  // for repeated writes too
    std::function<void(const std::string& name)> on_delete;                       // only if the object was present
  };

  // Without a world: no faults, and no modification times.
  SimBucket() = default;
  explicit SimBucket(World& world, const BucketFaults& faults = {}) : world_(&world), faults_(faults) {}
  ~SimBucket();
  SimBucket(const SimBucket&) = delete;
  SimBucket& operator=(const SimBucket&) = delete;

  // For tests and checkers: takes no time, has no faults, and works anywhere.
  [[nodiscard]] std::unique_ptr<ObjectStore> Connect();
  // For the running process of `node`, whose disk has `files`. A call on its event loop fails a CHECK. The jobs that a
  // crash interrupts make a drawn number of calls. Requires: a world.
  [[nodiscard]] std::unique_ptr<ObjectStore> Connect(NodeId node, const SimFileSystem& files);

  // From the next call on. Stalls that have begun, and delayed effects, stay.
  void SetFaults(const BucketFaults& faults) { faults_ = faults; }
  // For the connections of one node, instead of the bucket's. nullopt: the bucket's again.
  void SetFaults(NodeId node, const std::optional<BucketFaults>& faults) { node_faults_[node] = faults; }
  [[nodiscard]] const BucketFaults& faults() const { return faults_; }
  // Takes back the faults of the bucket and of all nodes.
  void Mend();
  void SetSpace(const BucketSpace& space);
  void SetVersioned(bool is_versioned) { is_versioned_ = is_versioned; }
  void SetObserver(Observer observer) { observer_ = std::move(observer); }

  // Replaces the content, and does not tell the observer.
  void Load(Objects objects) { objects_ = std::move(objects); }

  [[nodiscard]] const Objects& objects() const { return objects_; }
  [[nodiscard]] std::uint64_t used_bytes() const;
  [[nodiscard]] std::optional<std::uint64_t> free_bytes() const;
  [[nodiscard]] std::size_t unfinished_upload_count() const { return uploads_.size(); }
  [[nodiscard]] std::uint64_t call_count(NodeId node) const {
    return call_counts_.contains(node) ? call_counts_.at(node) : 0;
  }
  // Late and repeated effects that have not happened yet.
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
  [[nodiscard]] Result<void> CheckRoom(const std::string& name, std::size_t bytes) const;
  void Store(const std::string& name, std::string bytes);
  void Erase(const std::string& name);
  void Delay(Duration delay, std::function<void()> effect);

  World* const world_ = nullptr;
  BucketFaults faults_;
  std::map<NodeId, std::optional<BucketFaults>> node_faults_;
  std::map<NodeId, std::uint64_t> call_counts_;
  BucketSpace space_;
  std::vector<std::pair<Instant, std::uint64_t>> unreleased_;  // until when, and how many bytes
  std::optional<Actor> caller_;
  bool is_versioned_ = false;
  Observer observer_;
  Objects objects_;
  std::map<std::uint64_t, Upload> uploads_;
  std::map<std::uint64_t, EventId> delayed_;
  std::uint64_t last_id_ = 0;  // of uploads and delayed effects
};

}  // namespace metasrv::io
