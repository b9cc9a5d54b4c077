#pragma once

#include <optional>
#include <string>

#include "lifecycle/admission/open_plan.h"
#include "stores/backend.h"
#include "stores/directory/data_dir.h"
#include "stores/open/outline.h"
#include "stores/open/repair_record.h"

namespace metasrv::stores {

// The facts about a data directory for lifecycle::PlanOpen, and the contents that are needed to carry out the plan.
struct Inspection {
  lifecycle::DirectoryFacts facts;
  RepairRecord record;
  std::string corruption;          // describes the corruption for the operator; empty if none is known
  std::string verdict;             // a leader's finding that this history has diverged; empty if there is none
  std::optional<Outline> outline;  // read only if there is corruption
};

// Reads `directory` without writing to it. `default_record` is used if it has no repair record. `open_error` is the
// corruption that this start has already found, if any. Blocks. Errors: kIo, kIncompatible.
[[nodiscard]] io::Result<Inspection> Inspect(const Backend& backend, const DataDir& directory,
                                             const RepairRecord& default_record,
                                             const std::optional<std::string>& open_error, io::EventLoop& loop);

}  // namespace metasrv::stores
