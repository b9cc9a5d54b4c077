#pragma once

#include "common/ids.h"

namespace metasrv::io {

// What a data directory knows about itself, besides its id (docs/decisions/0035). Never replicated or exported.
struct DirectoryRecord {
  Endpoint home;             // the raft address at which the directory took its id
  Incarnation former{};      // the id under which it last counted, before it moved; 0: it has not moved
  Incarnation pledge{};      // the former id of the only directory that may count it for a fork; 0: none
  ClusterId follows{};       // the fork that it has chosen, whatever its log says so far; 0: none
  ClusterId bootstrapped{};  // the cluster that it began as an empty directory; 0: none

  friend bool operator==(const DirectoryRecord&, const DirectoryRecord&) = default;
};

}  // namespace metasrv::io
