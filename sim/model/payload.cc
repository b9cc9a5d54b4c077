#include "common/check.h"
#include "sim/model/cascades.h"
#include "sim/model/model.h"
#include "sim/model/operations.h"

namespace metasrv::sim {

// Decodes the payload of an entry. An older version skips the fields that it does not know, so a newer operation is
// valid only in a form at which that version stops. In any other form the model skips it too.
pb::Command ModelCommandOf(const std::string& payload) {
  pb::LaterCommand later;
  CHECK(later.ParseFromString(payload));
  if (later.has_with_cascades()) return later.with_cascades();
  pb::Command command = later.command();
  if (!later.has_command()) CHECK(command.ParseFromString(payload));
  ChangeOperations(command, [&later](meta::TxnOp& operation) {
    if (operation.has_put_sequential()) {
      operation.mutable_put_sequential()->clear_owner();
    } else if (NeedsCascadeSwitch(operation) || (operation.has_delete_first() && !later.has_command())) {
      operation.Clear();
    }
  });
  return command;
}

}  // namespace metasrv::sim
