#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "meta.pb.h"

// What `undo` knows about Databend's keys (history.md). A null record is an absent one.
namespace metasrv::ctl {

// False for locks, leases, id generators and their like: with an old value, an id would be issued twice, or a client
// would lose or regain a lock without knowing it.
[[nodiscard]] bool IsRevertible(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// The files that Databend deletes together with this change, as a sentence; empty: none.
[[nodiscard]] std::string DeletedFilesText(std::string_view key, const meta::SeqV* before, const meta::SeqV* after);

// If a write of `key` means that a vacuum has run over a table, the key of that table.
[[nodiscard]] std::optional<std::string> VacuumedTable(std::string_view key);

}  // namespace metasrv::ctl
