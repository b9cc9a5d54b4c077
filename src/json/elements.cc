#include "json/elements.h"

#include "log.pb.h"
#include "meta.pb.h"

namespace metasrv::json {

std::optional<Element> ElementOf(const google::protobuf::Descriptor* type) {
  if (type == meta::TxnOp::descriptor()) return Element::kOperation;
  if (type == meta::TxnCondition::descriptor()) return Element::kCondition;
  if (type == meta::ConditionalOperation::descriptor() || type == pb::KvTxnBranch::descriptor())
    return Element::kBranch;
  if (type == meta::BooleanExpression::descriptor() || type == pb::PredicateList::descriptor()) {
    return Element::kExpression;
  }
  if (type == pb::Predicate::descriptor()) return Element::kPredicateNode;
  return std::nullopt;
}

}  // namespace metasrv::json
