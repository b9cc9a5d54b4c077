#pragma once

#include <optional>
#include <string>

#include "io/real/data_dir.h"
#include "node/lifecycle/open_plan.h"
#include "stores/backend.h"
#include "stores/outline.h"
#include "stores/repair_record.h"

namespace metasrv::stores {

// The facts about a data directory, and the contents that their plan needs.
struct Inspection {
  lifecycle::DirectoryFacts facts;
  RepairRecord record;
  std::string corruption;          // for the operator; empty: none is known
  std::string verdict;             // as in io::Repair
  std::optional<Outline> outline;  // read only if there is corruption
};

// Reads `directory`, and writes nothing. `default_record` stands in if it has none. `open_error`: the corruption that
// this start has met. Blocks. Errors: kIo, kIncompatible.
[[nodiscard]] io::Result<Inspection> Inspect(const Backend& backend, const io::DataDir& directory,
                                             const RepairRecord& default_record,
                                             const std::optional<std::string>& open_error, io::EventLoop& loop);

}  // namespace metasrv::stores
