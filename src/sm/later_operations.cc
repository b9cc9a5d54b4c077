#include "sm/later_operations.h"

#include "sm/layout.h"
#include "sm/operation_traits.h"

namespace metasrv::sm {
namespace {

constexpr std::string_view kDeleteFirstFeature = "delete_first";

}  // namespace

std::vector<std::string> LaterOperations() { return {std::string(kCascadeFeature), std::string(kDeleteFirstFeature)}; }

std::optional<std::string> DisabledOperationError(const pb::Command& command, const Reader& state) {
  const auto lacks = [&](std::string_view feature, const auto& needs_it) {
    return AnyOperation(command, needs_it) && !state.Get(FeatureRow(feature));
  };
  if (lacks(kCascadeFeature, IsCascadeOperation)) {
    return "cascade operations need the state-machine feature `cascade_key`, which is off; enable it with the admin "
           "API `/v1/features/set?feature=cascade_key&enable=true` after every node runs a version that has it";
  }
  if (lacks(kDeleteFirstFeature, [](const meta::TxnOp& operation) { return operation.has_delete_first(); })) {
    return "the operation `delete_first` is off, since nodes of earlier versions lack it: upgrade all nodes, then run "
           "`databend-metactl set-feature --feature delete_first --enable true` at the leader";
  }
  return std::nullopt;
}

void ClearOperations(pb::Command& command, bool (*is_unknown)(const meta::TxnOp&)) {
  if (!AnyOperation(command, is_unknown)) return;
  ChangeOperations(command, [is_unknown](meta::TxnOp& operation) {
    if (!is_unknown(operation)) return;
    operation.has_put_sequential() ? operation.mutable_put_sequential()->clear_owner() : operation.Clear();
  });
}

}  // namespace metasrv::sm
