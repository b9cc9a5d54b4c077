#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "common/utf8.h"
#include "ctl/online/lua/values.h"

// Reads the tables that scripts pass as arguments.
namespace metasrv::ctl {

// Reading stops at the first mistake, like any parser; the text travels as this.
struct Mistake {
  std::string text;
};

[[noreturn]] inline void Refuse(const std::string& path, const std::string& why) { throw Mistake{path + ": " + why}; }

// A table with named members. Values stay on the Lua stack while it lives.
class Fields {
 public:
  // The table is on top of the stack and stays there.
  Fields(lua_State* state, std::string path) : state_(state), table_(lua_gettop(state)), path_(std::move(path)) {
    for (lua_pushnil(state_); lua_next(state_, table_) != 0; lua_pop(state_, 1)) {
      if (lua_type(state_, -2) != LUA_TSTRING) Refuse(path_, "field names must be strings");
      const std::string name(StringAt(state_, -2));
      if (!IsUtf8(name)) Refuse(path_, "field names must be UTF-8");
      names_.insert(name);
    }
  }

  void AllowOnly(const std::set<std::string>& allowed) const {
    for (const auto& name : names_) {
      if (!allowed.contains(name)) Refuse(path_, "unknown field `" + name + "`");
    }
  }

  [[nodiscard]] bool Has(const std::string& name) const { return names_.contains(name); }

  std::string TakeString(const std::string& name) {
    Require(name);
    if (lua_type(state_, -1) != LUA_TSTRING) WrongType(name, "a string");
    std::string value(StringAt(state_, -1));
    lua_pop(state_, 1);
    return value;
  }

  std::string TakeText(const std::string& name) {
    std::string value = TakeString(name);
    if (!IsUtf8(value)) Refuse(path_, "field `" + name + "` must be UTF-8");
    return value;
  }

  std::uint64_t TakeUnsigned(const std::string& name) {
    Require(name);
    if (lua_isinteger(state_, -1) == 0 || lua_tointeger(state_, -1) < 0) WrongType(name, "a non-negative integer");
    const auto value = static_cast<std::uint64_t>(lua_tointeger(state_, -1));
    lua_pop(state_, 1);
    return value;
  }

  double TakeNumber(const std::string& name) {
    Require(name);
    if (lua_type(state_, -1) != LUA_TNUMBER) WrongType(name, "a number");
    const double value = lua_tonumber(state_, -1);
    lua_pop(state_, 1);
    return value;
  }

  // Puts the member on the stack.
  void Push(const std::string& name) {
    PushString(state_, name);
    lua_rawget(state_, table_);
  }

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  void Require(const std::string& name) {
    if (!Has(name)) Refuse(path_, "missing field `" + name + "`");
    Push(name);
  }

  [[noreturn]] void WrongType(const std::string& name, const std::string& wanted) {
    Refuse(path_, "field `" + name + "` must be " + wanted + ", got " + TypeName(state_, -1));
  }

  lua_State* state_;
  int table_;
  std::string path_;
  std::set<std::string> names_;
};

}  // namespace metasrv::ctl
