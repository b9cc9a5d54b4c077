#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "io/object_store.h"
#include "io/sim/bucket/sim_bucket.h"
#include "io/sim/sim_clock.h"
#include "sim/base/verdict.h"
#include "sim/checkers/tools/tool_machine.h"

namespace metasrv::sim {

inline constexpr Property kDirectoryMatchesBucket = {
    "a directory keeps an archive",
    "After failed calls and power cuts, a file:// archive has exactly the objects that were written and not deleted.",
    "docs/reference/archive-storage.md"};

// Tests production's file:// object store. It repeats every change of the simulated bucket in a directory, on a file
// system with failing calls and power cuts, and compares the two.
class DirectoryMirror {
 public:
  // All reference arguments must outlive this object.
  DirectoryMirror(const io::World& world, const RunOptions& options, std::uint64_t seed, Verdict& verdict)
      : clock_(world), machine_(options, clock_, seed), verdict_(verdict) {}

  void Put(const std::string& name, std::string_view bytes);
  void Delete(const std::string& name);
  void CompareWith(const io::SimBucket& bucket);
  // Opens the directory as an object store, which is valid until the next Put or Delete.
  [[nodiscard]] std::unique_ptr<io::ObjectStore> Open();

 private:
  void CheckPartialListings(io::ObjectStore& store, std::span<const std::string> names);
  void ApplyUnderFaults(const std::function<io::Result<void>(io::ObjectStore&)>& change);

  const io::SimClock clock_;
  ToolMachine machine_;
  Verdict& verdict_;
};

}  // namespace metasrv::sim
