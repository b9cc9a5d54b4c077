#include "ctl/online/lua/transaction.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "ctl/online/lua/fields.h"
#include "ctl/online/lua/values.h"

namespace metasrv::ctl {
namespace {

constexpr double kTwoTo64 = 18'446'744'073'709'551'616.0;

// Calls `each` with every element on top of the stack. The array is on top of the stack.
template <class Each>
void ForEachItem(lua_State* state, const std::string& path, const Each& each) {
  if (lua_type(state, -1) != LUA_TTABLE) Refuse(path, std::string("must be an array, got ") + TypeName(state, -1));
  lua_Integer count = 0;
  lua_Integer highest = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) {
    if (lua_isinteger(state, -2) == 0 || lua_tointeger(state, -2) < 1) Refuse(path, "must be a dense array");
    highest = std::max(highest, lua_tointeger(state, -2));
    ++count;
  }
  if (highest != count) Refuse(path, "must be a dense array");
  for (lua_Integer i = 1; i <= count; ++i) {
    lua_rawgeti(state, -1, i);
    if (lua_type(state, -1) != LUA_TTABLE) Refuse(path, "item " + std::to_string(i) + " must be a table");
    each(path + "[" + std::to_string(i) + "]");
    lua_pop(state, 1);
  }
}

void ReadCondition(Fields fields, meta::TxnCondition& condition) {
  const std::string op = fields.TakeString("op");
  if (op != "eq_seq" && op != "ge_seq" && op != "eq_value") Refuse(fields.path(), "unknown condition `" + op + "`");
  fields.AllowOnly({"key", "op", "value"});
  condition.set_key(fields.TakeText("key"));
  condition.set_expected(op == "ge_seq" ? meta::TxnCondition::GE : meta::TxnCondition::EQ);
  if (op == "eq_value") {
    condition.set_value(fields.TakeString("value"));
  } else {
    condition.set_seq(fields.TakeUnsigned("value"));
  }
}

std::uint64_t TakeTtlMillis(Fields& fields) {
  const std::string path = fields.path() + ".ttl";
  const auto seconds = CheckSeconds(fields.TakeNumber("ttl"), path);
  if (!seconds) throw Mistake{seconds.error()};
  const double whole = std::floor(*seconds);
  if (whole >= kTwoTo64 / 1000) Refuse(path, "duration exceeds the meta service limit");
  // By way of nanoseconds, so that 0.57 does not become 569 ms.
  const auto nanos = static_cast<std::uint64_t>(std::round((*seconds - whole) * 1e9));
  return static_cast<std::uint64_t>(whole) * 1000 + nanos / 1'000'000;
}

void ReadOperation(Fields fields, meta::TxnOp& operation) {
  const std::string op = fields.TakeString("op");
  if (op == "put") {
    fields.AllowOnly({"key", "op", "ttl", "value"});
    auto& put = *operation.mutable_put();
    put.set_key(fields.TakeText("key"));
    put.set_value(fields.TakeString("value"));
    put.set_prev_value(true);
    if (fields.Has("ttl")) put.set_ttl_ms(TakeTtlMillis(fields));
  } else if (op == "get") {
    fields.AllowOnly({"key", "op"});
    operation.mutable_get()->set_key(fields.TakeText("key"));
  } else if (op == "delete") {
    fields.AllowOnly({"key", "op"});
    operation.mutable_delete_()->set_key(fields.TakeText("key"));
    operation.mutable_delete_()->set_prev_value(true);
  } else {
    Refuse(fields.path(), "unknown operation `" + op + "`");
  }
}

void ReadAll(lua_State* state, meta::TxnRequest& request) {
  Fields fields(state, "transaction");
  fields.AllowOnly({"conditions", "else", "then"});
  const auto read_items = [&](const std::string& name, const char* path, auto read, auto* items) {
    if (!fields.Has(name)) return;
    fields.Push(name);
    ForEachItem(state, path, [&](const std::string& item_path) { read({state, item_path}, *items->Add()); });
  };
  read_items("conditions", "transaction.conditions", ReadCondition, request.mutable_condition());
  read_items("then", R"(transaction["then"])", ReadOperation, request.mutable_if_then());
  read_items("else", R"(transaction["else"])", ReadOperation, request.mutable_else_then());
}

}  // namespace

std::expected<meta::TxnRequest, std::string> ReadTransaction(lua_State* state, int index) {
  const int top = lua_gettop(state);
  luaL_checkstack(state, 16, "transaction");
  lua_pushvalue(state, index);
  meta::TxnRequest request;
  std::expected<meta::TxnRequest, std::string> result;
  try {
    ReadAll(state, request);
    result = std::move(request);
  } catch (const Mistake& mistake) {
    result = std::unexpected(mistake.text);
  }
  lua_settop(state, top);
  return result;
}

std::expected<double, std::string> CheckSeconds(double seconds, const std::string& what) {
  if (std::isfinite(seconds) && seconds >= 0 && seconds < kTwoTo64) return seconds;
  return std::unexpected(what + ": duration must be finite, non-negative, and representable");
}

}  // namespace metasrv::ctl
