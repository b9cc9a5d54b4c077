#pragma once

#include "client/admin_client.h"
#include "client/connection.h"
#include "ctl/online/lua/api.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::ctl {

// The calls of one Lua state. The scheduler runs the gRPC calls on its own thread, which saves each of them two
// wake-ups, and the admin calls run in the background. A script that ends does not wait for them.
struct LuaCalls {
  ~LuaCalls() { admin.Cancel(); }

  // The state's pointer to its instance. Coroutines inherit it.
  [[nodiscard]] static LuaCalls*& Of(lua_State* state) { return *static_cast<LuaCalls**>(lua_getextraspace(state)); }

  client::CallQueue grpc;
  client::AdminClient admin;
  io::ThreadWorker admin_worker{{.name = "lua-admin", .threads_max = 64}};  // each request blocks a thread
};

// The client objects of scripts (lua.md §3, §4). Define... makes the type known, New... is the constructor that
// takes an address. No call blocks the other tasks.

void DefineGrpcClient(lua_State* state);
int NewGrpcClient(lua_State* state);

void DefineAdminClient(lua_State* state);
int NewAdminClient(lua_State* state);

}  // namespace metasrv::ctl
