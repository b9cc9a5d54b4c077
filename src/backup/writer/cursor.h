#pragma once

#include <optional>

#include "backup/archive/names.h"

// The positions in a history that the Writer, the LogShipper and the Auditor exchange.
namespace metasrv::archive {

// Where a leader's next log object begins.
struct Cursor {
  HistoryId history;
  Mark last;                   // its time is that of the newest command; 0 if that is unknown
  bool is_log_object = false;  // the bucket has a log object that ends here
};

// The result of one upload of entries.
struct Shipped {
  std::optional<Cursor> cursor;       // empty if the next entry is purged
  bool has_more = false;              // applied entries follow the cursor
  std::optional<LogObject> object{};  // empty if there was nothing to upload
};

// What the chain from the newest full backup to the cursor lacks.
struct ChainFault {
  std::optional<Cursor> hole;  // the entries after it are missing; if it is empty, the full backup is missing
  LogIndex needed;             // the chain must reach this entry
};

}  // namespace metasrv::archive
