#pragma once

#include "client/admin_client.h"
#include "client/connection.h"
#include "ctl/online/lua/api.h"
#include "io/real/posix/thread_workers.h"

namespace metasrv::ctl {

// Runs the calls of one Lua state in the background. A script that ends does not wait for them.
struct LuaCalls {
  LuaCalls() {
    grpc_worker.Add([this] {
      while (grpc.RunOne()) {
      }
    });
  }
  ~LuaCalls() {
    grpc.Close();
    admin.Cancel();
  }

  // The state's pointer to its instance. Coroutines inherit it.
  [[nodiscard]] static LuaCalls*& Of(lua_State* state) { return *static_cast<LuaCalls**>(lua_getextraspace(state)); }

  client::CallQueue grpc;
  client::AdminClient admin;
  io::ThreadWorker grpc_worker{{.name = "lua-grpc"}};
  io::ThreadWorker admin_worker{{.name = "lua-admin", .threads_max = 64}};  // each request blocks a thread
};

// The client objects of scripts (lua.md §3, §4). Define... makes the type known, New... is the constructor that
// takes an address. No call blocks the other tasks.

void DefineGrpcClient(lua_State* state);
int NewGrpcClient(lua_State* state);

void DefineAdminClient(lua_State* state);
int NewAdminClient(lua_State* state);

}  // namespace metasrv::ctl
