#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/base/verdict.h"
#include "sim/model/model.h"

namespace metasrv::sim {

inline constexpr Property kLinksMatchTargets = {
    "links match their targets", "The link <id>/<k> exists exactly when the record k is bound to that id.",
    "kv-semantics.md §16.1, C1"};
inline constexpr Property kTargetsHaveOwners = {
    "a target has one owner", "Exactly one record has the id to which a target is bound, and it is another record.",
    "kv-semantics.md §16.1, C2"};
inline constexpr Property kCascadeIdsStay = {
    "cascade ids stay",
    "A record's own id is at most its seq and never changes. A record that is bound to an owner stays bound to one.",
    "kv-semantics.md §16.1, C3"};
inline constexpr Property kLinksTakeSeqs = {
    "a link takes one seq", "Each link that is written takes the seq after its target's, and no deletion takes a seq.",
    "kv-semantics.md §16.1, C4"};

// Checks the owners, targets and links of one state. `where` names the state in the failure message.
void CheckCascades(const ModelState& state, const std::string& where, Verdict& verdict);

// Checks the changes of one entry, which `where` names.
void CheckCascadeChanges(const std::vector<ModelChange>& changes, const std::string& where, Verdict& verdict);

// Checks the last seq before and after an entry that has made `changes` by running `command`.
void CheckSeqsTaken(const pb::Command& command, const std::vector<ModelChange>& changes, std::uint64_t before,
                    std::uint64_t after, const LogId& entry, Verdict& verdict);

}  // namespace metasrv::sim
