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
#include "sim/checkers/verdict.h"
#include "sim/tools/tool_machine.h"

namespace metasrv::sim {

inline constexpr Property kDirectoryIsABucket = {
    "a directory keeps an archive",
    "After failed calls and power cuts, a file:// archive has exactly the objects that were written and not deleted.",
    "docs/reference/archive-storage.md"};

// Repeats every change of the bucket in production's directory store, on a file system with faults.
class DirectoryMirror {
 public:
  // Everything borrowed outlives this.
  DirectoryMirror(const io::World& world, const RunOptions& options, std::uint64_t seed, Verdict& verdict)
      : clock_(world), machine_(options, clock_, seed), verdict_(verdict) {}

  void Put(const std::string& name, std::string_view bytes);
  void Delete(const std::string& name);
  void CompareWith(const io::SimBucket& bucket);
  // Valid until the next change.
  [[nodiscard]] std::unique_ptr<io::ObjectStore> Open();

 private:
  void ListFromAnywhere(io::ObjectStore& store, std::span<const std::string> names);
  void Change(const std::function<io::Result<void>(io::ObjectStore&)>& change);

  const io::SimClock clock_;
  ToolMachine machine_;
  Verdict& verdict_;
};

}  // namespace metasrv::sim
