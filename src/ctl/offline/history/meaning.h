#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ctl/offline/history/changes.h"

namespace metasrv::ctl {

// What the change of one key means in SQL's words. The log has no SQL, so the words name the effect: a MERGE that adds
// rows is an INSERT.
struct Meaning {
  // Of the changes of one statement, the last action in this order describes it best.
  enum class Action : std::uint8_t {
    kNone,  // The change only accompanies another.
    kWriteKey,
    kAddFile,
    kRemoveFile,
    kOwner,
    kCompact,
    kInsert,
    kChangeRows,
    kEmpty,
    kAlter,
    // These concern the whole statement, so they count even if a filter leaves their key out.
    kAddName,
    kRemoveName,
    kUndrop,
    kDrop,
    kCreate,
    kReplace,
  };

  [[nodiscard]] static Meaning Of(const KeyChange& change);

  Action action = Action::kNone;
  std::string words = {};
  bool may_remove = false;  // It removes a record, an object, a column or rows, or it cannot be decoded.
  // For the name of an object whose records do not repeat it, such as a procedure or a dictionary: that object.
  std::optional<ObjectName> named = {};
};

}  // namespace metasrv::ctl
