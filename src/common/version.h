#pragma once

#include <cstdint>
#include <string>

namespace metasrv {

// Two versions, as upstream has them (administration.md §7): the product's, for people and the admin API, and the
// protocol's, which clients and servers compare.
extern const char* const kProductVersion;  // ends with the release number
inline constexpr const char* kProtocolVersion = "261129.1.0";
inline constexpr std::uint64_t kProtocolVersionDigits = 261'129'001'000;

// Identifies the build: source revision (ten hexadecimal digits), compiler and time. The time is that of the commit, so
// that equal sources give equal programs. The library metasrv_version has the generated definitions.
extern const char* const kGitSha;
extern const char* const kBuildTime;
extern const char* const kRocksDbBuild;  // see cmake/RocksDb.cmake
#ifdef __clang__
inline constexpr const char* kCompiler = "clang-" __clang_version__;
#else
inline constexpr const char* kCompiler = "gcc-" __VERSION__;
#endif

// For example 1.2.934-cpp.4-0123456789.
inline std::string BuildName() { return std::string(kProductVersion) + "-" + kGitSha; }

}  // namespace metasrv
