#pragma once

#include <optional>
#include <string>

#include "log.pb.h"

namespace metasrv::sm {

// Why no client may send a write, in upstream's words (kv-semantics.md §16).
struct InvalidWrite {
  std::string subject;  // empty for an operation that this release does not know
  std::string reason;

  // Returns the message of the status INVALID_ARGUMENT.
  [[nodiscard]] std::string Text() const {
    return subject.empty() ? reason : "InvalidArgument: " + subject + " source: " + reason;
  }
};

// Checks a client's write by its content alone, in all branches. An entry that is in a log or a backup is applied
// without this check.
[[nodiscard]] std::optional<InvalidWrite> WhyNotAdmitted(const pb::Command& command);

}  // namespace metasrv::sm
