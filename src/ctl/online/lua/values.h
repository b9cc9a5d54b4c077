#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include "ctl/online/lua/api.h"

#include "meta.pb.h"

namespace metasrv::ctl {

// Values of the scripting interface (lua.md §2, §3). Each Push leaves one value on the stack.

void PushString(lua_State* state, std::string_view bytes);
void PushNull(lua_State* state);                           // metactl.NULL
void PushUnsigned(lua_State* state, std::uint64_t value);  // a float where Lua's integers end
void PushRecord(lua_State* state, const std::optional<meta::SeqV>& record);
void PushUpsertReply(lua_State* state, const meta::TxnPutResponse& reply);
// False when the reply holds something that scripts can not have asked for; nothing is pushed then.
[[nodiscard]] bool PushTransactionReply(lua_State* state, const meta::TxnReply& reply);
void PushJson(lua_State* state, const nlohmann::ordered_json& json);

// The failure of a client method, nil and the text; returns how many values that are.
int PushFailure(lua_State* state, const std::string& error);

// The bytes of the string or number at `index`, while it stays on the stack.
[[nodiscard]] std::string_view StringAt(lua_State* state, int index);
// A text argument; raises when it is no string or not UTF-8.
[[nodiscard]] std::string CheckText(lua_State* state, int argument);

// metactl.to_string (§6) of the first argument.
int ToOneLine(lua_State* state);

// "integer" and "number" apart, everything else as Lua calls it.
[[nodiscard]] const char* TypeName(lua_State* state, int index);

}  // namespace metasrv::ctl
