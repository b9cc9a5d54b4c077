#include <memory>
#include <utility>

#include "client/meta_client.h"
#include "ctl/lua/clients.h"
#include "ctl/lua/objects.h"
#include "ctl/lua/scheduler.h"
#include "ctl/lua/transaction.h"
#include "ctl/lua/values.h"

namespace metasrv::ctl {
namespace {

constexpr const char* kType = "metactl.grpc_client";
constexpr Duration kTimeout = Duration::Seconds(2);

using Client = std::shared_ptr<client::Session>;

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

// The call keeps its session alive, because it may outlast the Lua state.
template <class Reply>
int AwaitReply(lua_State* state, const Client& session, client::Call call, int (*push)(lua_State*, const Reply&)) {
  return LuaScheduler::Of(state).Await(state, [&](const LuaScheduler::Complete& complete) {
    const auto done = [session, complete, push](client::Result<Reply> result) {
      complete([push, reply = std::move(result)](lua_State* to) {
        return reply ? push(to, *reply) : PushFailure(to, reply.error());
      });
    };
    session->Ask<Reply>(LuaCalls::Of(state)->grpc, std::move(call), done);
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
  PushObject(state, kType,
             std::make_shared<client::Session>(CheckText(state, 1), client::SessionOptions{.timeout = kTimeout}));
  return 1;
}

}  // namespace metasrv::ctl
