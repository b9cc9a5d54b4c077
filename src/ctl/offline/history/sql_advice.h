#pragma once

#include <string>

#include "ctl/offline/catalog/names.h"
#include "ctl/offline/history/refusal.h"

// The SQL with which an operator gets back what `undo` does not. Each function appends its advice to a refusal.
namespace metasrv::ctl {

// `snapshot_time` is that of the table before the entry `before`.
void AdviseTimeTravel(const ObjectName& table, const std::string& snapshot_time, LogIndex before, Refusal& refusal);
// `undo` will return the table to its state before the entry `before`.
void AdviseCopy(const ObjectName& table, LogIndex before, Refusal& refusal);
// Another table or database has taken the name of a dropped one.
void AdviseRenaming(const ObjectName& object, Refusal& refusal);
// A table or database was replaced, and its successor is in use.
void AdviseRenamingAndUndrop(const ObjectName& object, Refusal& refusal);

}  // namespace metasrv::ctl
