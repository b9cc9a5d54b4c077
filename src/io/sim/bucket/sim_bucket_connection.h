#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "io/sim/bucket/sim_bucket.h"

namespace metasrv::io {

// One client's view of a SimBucket, which adds latency and faults to each call. SimBucket::Connect creates it.
class SimBucketConnection final : public ObjectStore {
 public:
  struct Process {
    NodeId node;
    std::uint32_t incarnation = 0;  // the node's restart count
    const SimFileSystem* files = nullptr;
  };

  // A connection without a `process` has no faults.
  SimBucketConnection(SimBucket& bucket, std::optional<Process> process) : bucket_(bucket), process_(process) {}

  [[nodiscard]] Result<void> Put(const std::string& name, std::string_view bytes) override;
  [[nodiscard]] Result<std::unique_ptr<ObjectUpload>> BeginUpload(const std::string& name) override;
  [[nodiscard]] Result<void> AbortUploads(const std::string& prefix) override;
  [[nodiscard]] Result<std::string> Get(const std::string& name, std::uint64_t offset, std::size_t bytes) override;
  [[nodiscard]] Result<std::vector<ObjectInfo>> List(const std::string& prefix, const std::string& after,
                                                     std::size_t count) override;
  [[nodiscard]] Result<void> Delete(const std::string& name) override;
  [[nodiscard]] bool leaves_delete_markers() const override { return bucket_.is_versioned_; }
  [[nodiscard]] std::optional<std::uint64_t> FreeBytes() override { return bucket_.free_bytes(); }
  void Cancel() override { is_closed_ = true; }

 private:
  friend class SimBucketUpload;
  // The change that a call makes to the bucket; empty for a read. It may run after the connection is destroyed.
  using Effect = std::function<void()>;

  // Simulates one request, with its latency and its faults.
  [[nodiscard]] Result<void> Call(const std::string& what, const Effect& effect = {});
  // Returns the cause of the failure, or "" if the call succeeds.
  [[nodiscard]] std::string_view CallWithFaults(const Process& process, const Effect& effect);

  SimBucket& bucket_;
  const std::optional<Process> process_;
  bool is_closed_ = false;  // the connection was cancelled, or its process has died
};

}  // namespace metasrv::io
