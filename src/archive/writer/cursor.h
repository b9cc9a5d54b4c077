#pragma once

#include <optional>

#include "archive/names.h"

// The positions in a history that the Writer, the LogShipper and the Auditor exchange.
namespace metasrv::archive {

// Where a leader's next log object begins.
struct Cursor {
  HistoryId history;
  Mark last;                   // the last archived entry; its time is that of the newest command, or 0 if unknown
  bool is_log_object = false;  // the bucket has a log object that ends at `last`
};

// The result of one upload of entries.
struct Shipped {
  std::optional<Cursor> cursor;       // the cursor after the upload; nullopt if the next entry is purged
  bool has_more = false;              // applied entries follow the cursor
  std::optional<LogObject> object{};  // the uploaded object; nullopt if there was nothing to upload
};

// A defect in the chain of objects that leads from the newest full backup to the cursor.
struct ChainFault {
  std::optional<Cursor> hole;  // the entries after this cursor are missing; nullopt if the full backup is missing
  LogIndex needed;             // the chain must reach this entry
};

}  // namespace metasrv::archive
