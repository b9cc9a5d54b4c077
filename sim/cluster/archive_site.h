#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/bucket.h"
#include "archive/writer/options.h"
#include "io/sim/bucket/sim_bucket.h"
#include "io/sim/sim_machine.h"
#include "sim/base/options.h"

namespace metasrv::sim {

[[nodiscard]] archive::ArchiverOptions ArchiverOptionsOf(const RunOptions& options);

// Returns the text of the simulated encryption key `number`, as a key file holds it.
[[nodiscard]] std::string KeyText(std::size_t number);

// Owns the simulated bucket and its encryption keys. All machines of a run share the bucket, including
// those of other clusters.
class ArchiveSite {
 public:
  // All reference arguments must outlive this object.
  ArchiveSite(io::World& world, const RunOptions& options);

  // Returns a connection to the bucket, with the configured key, for the process that is starting on `machine`.
  [[nodiscard]] archive::Bucket Connect(io::SimMachine& machine);

  // Removes the encryption key from the configuration of `machine`, from its next start on. With nullopt, every machine
  // has a key.
  void SetKeyless(std::optional<NodeId> machine) { keyless_machine_ = machine; }

  [[nodiscard]] io::SimBucket& bucket() { return bucket_; }
  [[nodiscard]] const std::vector<archive::Key>& keys() const { return keys_; }

 private:
  const std::vector<archive::Key> keys_;
  std::optional<NodeId> keyless_machine_;
  io::SimBucket bucket_;
  // Kept until the run ends, because background jobs of a crashed process may still use their connection.
  std::vector<std::unique_ptr<io::ObjectStore>> connections_;
};

}  // namespace metasrv::sim
