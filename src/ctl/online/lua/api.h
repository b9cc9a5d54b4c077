#pragma once

// This header avoids <lua.hpp>, which forces C linkage. Lua compiled as C++ has C++ linkage, unless its luaconf.h says
// otherwise.
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
