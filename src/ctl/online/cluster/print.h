#pragma once

#include <optional>
#include <ostream>
#include <string>

#include "meta.pb.h"

namespace metasrv::ctl {

// The texts that scripts parse, byte for byte (metactl.md §4 to §6), each with its last line end.

void PrintStatus(const meta::ClusterStatus& status, std::ostream& out);      // §4.3
[[nodiscard]] std::string UpsertText(const meta::TxnPutResponse& reply);     // §5.2
[[nodiscard]] std::string GetText(const std::optional<meta::SeqV>& record);  // §5.2
void PrintWatchEvent(const meta::WatchResponse& event, std::ostream& out);   // §5.2

// "None", or the record without its data: "Some(SeqV { .. })" (§5.2, §4.4). No line end.
[[nodiscard]] std::string RecordText(const std::optional<meta::SeqV>& record);
// Returns the ids that are set, as in "cascade_id=7, owner_cascade_id=2". No line end.
[[nodiscard]] std::string CascadeIdsText(const meta::KVMeta& meta);

}  // namespace metasrv::ctl
