#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "backup/import/import.h"
#include "common/ids.h"
#include "io/error.h"
#include "io/log_store.h"
#include "sm/store.h"

namespace metasrv::stores {
class NewContent;
}

namespace metasrv::ctl {

// The data directory of a node that does not run, locked as long as the object lives.
class OfflineDirectory {
 public:
  struct Content {
    io::LogContents log;                       // all of it was checked; the entries come from the cursor
    std::unique_ptr<io::EntryCursor> entries;  // lives no longer than the directory
    std::shared_ptr<const sm::Reader> state;   // lives no longer than the directory
    std::uint64_t rows_estimate = 0;           // entries and rows, about
    std::string warning{};                     // for the operator; empty: none
    std::string gap{};     // the entries between the state and the log are missing, for the operator; empty: none
    std::string defect{};  // the node knew its state to be corrupt or incomplete, for the operator; empty: it did not
    Membership membership{};  // the newest one; left empty for upstream's data, whose leader has all committed entries
  };

  virtual ~OfflineDirectory() = default;

  // Whether nothing was ever stored in it. Before any other call.
  [[nodiscard]] virtual bool IsEmpty() const = 0;

  // Everything in it; an earlier result must be gone. Changes nothing. With `on_loss`, all that is readable: it is told
  // what is not.
  using OnLoss = std::function<void(const std::string& loss)>;
  [[nodiscard]] virtual std::expected<Content, io::Error> Load(const OnLoss& on_loss) = 0;
  // Gives a directory that has no identity one, durably. Called at most once, after Load().
  [[nodiscard]] virtual std::expected<void, io::Error> SetNodeId(NodeId id) = 0;
  // Called at most once, instead of Load().
  [[nodiscard]] virtual std::expected<std::unique_ptr<stores::NewContent>, io::Error> Replace() = 0;
};

// Locks the directory, which is created when missing. Errors: kLocked when a server runs on it; kIncompatible, kIo.
using OpenDirectory =
    std::function<std::expected<std::unique_ptr<OfflineDirectory>, io::Error>(const std::string& raft_dir)>;

}  // namespace metasrv::ctl
