#include "server/api/input/element_count.h"

#include <utility>

namespace metasrv::server {
namespace {

// Some unknown fields are tolerated, because a newer client may add fields to a request, and to each of its operations
// and conditions.
constexpr std::uint64_t kIgnoredPerRequest = 10'000;
constexpr std::uint64_t kIgnoredPerElement = 4;

std::string AdviceOnLimit(const char* key) {
  return std::string(": split or shorten it, or raise `grpc_limits.") + key + "`";
}

}  // namespace

bool ElementCount::Add(Element element) {
  ++total_;
  const std::uint64_t limit = LimitOf(element);
  if (++counts_[static_cast<std::size_t>(element)] <= limit || limit == 0) return true;
  if (!exceeded_) exceeded_ = element;
  return false;
}

std::uint64_t ElementCount::LimitOf(Element element) const {
  switch (element) {
    case Element::kOperation: return limits_.txn_operations_max;
    case Element::kBranch: return limits_.txn_branches_max;
    case Element::kCondition: return limits_.txn_conditions_max;
    case Element::kExpression: return limits_.txn_expressions_max;
    case Element::kKey: return limits_.read_keys_max;
    // A well-formed predicate node holds a condition or an expression, which is counted right after the node.
    case Element::kPredicateNode: return count(Element::kCondition) + count(Element::kExpression) + kIgnoredPerRequest;
    case Element::kIgnored:
      return kIgnoredPerRequest + kIgnoredPerElement * (count(Element::kOperation) + count(Element::kCondition));
  }
  std::unreachable();
}

std::optional<std::string> ElementCount::Refusal(bool is_complete) const {
  if (!exceeded_) return std::nullopt;
  const std::string limit = std::to_string(LimitOf(*exceeded_));
  const std::string has_more = "the transaction has more than " + limit;
  switch (*exceeded_) {
    case Element::kOperation:
      return std::string("the transaction has ") + (is_complete ? "" : "at least ") +
             std::to_string(count(Element::kOperation)) + " operations, at most " + limit + " are allowed" +
             AdviceOnLimit("txn_operations_max");
    case Element::kBranch: return has_more + " branches" + AdviceOnLimit("txn_branches_max");
    case Element::kCondition: return has_more + " conditions" + AdviceOnLimit("txn_conditions_max");
    case Element::kExpression: return has_more + " expressions" + AdviceOnLimit("txn_expressions_max");
    case Element::kKey: return "the read has more than " + limit + " keys" + AdviceOnLimit("read_keys_max");
    case Element::kPredicateNode: return "the transaction has too many empty predicates: leave them out";
    case Element::kIgnored:
      return "the request has more than " + limit + " unknown or duplicate fields, which is the limit: leave them out";
  }
  std::unreachable();
}

}  // namespace metasrv::server
