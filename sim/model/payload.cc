#include "common/check.h"
#include "sim/model/model.h"

namespace metasrv::sim {

// Decodes the payload of an entry. An older version skips operations that it does not know, so a newer operation is
// valid only inside a LaterCommand. In a plain Command the model skips it too.
pb::Command ModelCommandOf(const std::string& payload) {
  if (pb::LaterCommand later; later.ParseFromString(payload) && later.has_command()) return later.command();
  pb::Command command;
  CHECK(command.ParseFromString(payload));
  const auto skip_later = [](auto& operations) {
    for (meta::TxnOp& operation : operations) {
      if (operation.has_delete_first()) operation.Clear();
    }
  };
  if (command.has_kv_transaction()) {
    for (auto& branch : *command.mutable_kv_transaction()->mutable_branches()) skip_later(*branch.mutable_operations());
  }
  if (!command.has_transaction()) return command;
  meta::TxnRequest& txn = *command.mutable_transaction();
  skip_later(*txn.mutable_if_then());
  skip_later(*txn.mutable_else_then());
  for (auto& branch : *txn.mutable_operations()) skip_later(*branch.mutable_operations());
  return command;
}

}  // namespace metasrv::sim
