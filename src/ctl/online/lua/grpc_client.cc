#include <algorithm>
#include <cmath>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "client/failover_session.h"
#include "client/meta_client.h"
#include "ctl/online/lua/clients.h"
#include "ctl/online/lua/fields.h"
#include "ctl/online/lua/objects.h"
#include "ctl/online/lua/scheduler.h"
#include "ctl/online/lua/transaction.h"
#include "ctl/online/lua/values.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kType = "metactl.grpc_client";
constexpr Duration kTimeout = Duration::Seconds(60);

using Client = std::shared_ptr<client::FailoverSession>;

// The second argument of `new_grpc_client` (lua.md §3).
struct ClientOptions {
  client::SessionOptions session{.timeout = kTimeout};
  std::optional<Duration> sync_interval = {};
};

Duration TakePositiveSeconds(Fields& fields, const std::string& name) {
  const auto seconds = CheckSeconds(fields.TakeNumber(name), fields.path() + "." + name);
  if (!seconds) throw Mistake{seconds.error()};
  if (*seconds == 0) Refuse(fields.path(), "field `" + name + "` must be positive");
  return Duration::Micros(static_cast<std::int64_t>(std::ceil(std::min(*seconds, kWaitSecondsMax) * 1e6)));
}

ClientOptions ReadOptions(Fields fields) {
  fields.AllowOnly({"auto_sync_interval", "max_msg_size", "password", "timeout", "username"});
  ClientOptions options;
  if (fields.Has("username")) options.session.access.user = fields.TakeText("username");
  if (fields.Has("password")) options.session.access.password = fields.TakeText("password");
  if (fields.Has("timeout")) options.session.timeout = TakePositiveSeconds(fields, "timeout");
  if (fields.Has("auto_sync_interval")) options.sync_interval = TakePositiveSeconds(fields, "auto_sync_interval");
  if (fields.Has("max_msg_size")) {
    options.session.message_bytes_max =
        static_cast<int>(std::min<std::uint64_t>(fields.TakeUnsigned("max_msg_size"), std::numeric_limits<int>::max()));
  }
  return options;
}

// Raises a Lua error unless the argument is absent or a table of valid options.
ClientOptions CheckOptions(lua_State* state, int argument) {
  if (lua_isnoneornil(state, argument)) return {};
  luaL_checktype(state, argument, LUA_TTABLE);
  lua_settop(state, argument);
  try {
    return ReadOptions({state, "options"});
  } catch (const Mistake& mistake) {
    luaL_argerror(state, argument, mistake.text.c_str());
    std::unreachable();
  }
}

int PushConversionError(lua_State* state, const std::string& why) {
  return PushFailure(state, "Lua conversion error: " + why);
}

int PushGetResult(lua_State* state, const meta::StreamItem& item) {
  PushRecord(state, client::RecordOf(item));
  return 1;
}

int PushUpsertResult(lua_State* state, const meta::TxnReply& reply) {
  const auto put = client::UpsertReply(reply);
  if (!put) return PushConversionError(state, put.error());
  PushUpsertReply(state, *put);
  return 1;
}

int PushTransactionResult(lua_State* state, const meta::TxnReply& reply) {
  return PushTransactionReply(state, reply) ? 1 : PushConversionError(state, "unexpected " + reply.ShortDebugString());
}

template <class Reply>
int AwaitReply(lua_State* state, const Client& session, client::Call call, int (*push)(lua_State*, const Reply&)) {
  return LuaScheduler::Of(state).Await(state, [&](const LuaScheduler::Complete& complete) {
    const auto done = [complete, push](client::Result<Reply> result) {
      complete([push, reply = std::move(result)](lua_State* to) {
        return reply ? push(to, *reply) : PushFailure(to, reply.error());
      });
    };
    session->Ask<Reply>(LuaCalls::Of(state)->grpc, std::move(call), LuaScheduler::Of(state).Elapsed(), done);
  });
}

int Get(lua_State* state) {
  const Client& self = CheckObject<Client>(state, 1, kType);
  return AwaitReply(state, self, client::ReadCall(json::GetKv{CheckText(state, 2)}), &PushGetResult);
}

int Upsert(lua_State* state) {
  const Client& self = CheckObject<Client>(state, 1, kType);
  const std::string key = CheckText(state, 2);
  std::size_t size = 0;
  const char* value = luaL_checklstring(state, 3, &size);
  return AwaitReply(state, self, client::TransactionCall(client::UpsertRequest(key, {value, size})), &PushUpsertResult);
}

int Transaction(lua_State* state) {
  const Client& self = CheckObject<Client>(state, 1, kType);
  luaL_checktype(state, 2, LUA_TTABLE);
  const auto request = ReadTransaction(state, 2);
  if (!request) return PushFailure(state, "Invalid transaction: " + request.error());
  return AwaitReply(state, self, client::TransactionCall(*request), &PushTransactionResult);
}

}  // namespace

void DefineGrpcClient(lua_State* state) {
  DefineType<Client>(state, kType, {{"get", &Get}, {"upsert", &Upsert}, {"transaction", &Transaction}});
}

int NewGrpcClient(lua_State* state) {
  const std::string address = CheckText(state, 1);
  const ClientOptions options = CheckOptions(state, 2);
  PushObject(state, kType, std::make_shared<client::FailoverSession>(address, options.session, options.sync_interval));
  return 1;
}

}  // namespace metasrv::ctl
