// The terms of cascade deletion, for the model, the clients and the checkers. They share no code with src/sm.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "meta.pb.h"

namespace metasrv::sim {

inline constexpr std::string_view kLinks = "__fd_cascade/";
inline constexpr std::string_view kCascadeSwitch = "cascade_key";

// Returns the prefix of the links of the owner with this id. A link's key continues with the key of its target.
[[nodiscard]] inline std::string LinksOf(std::uint64_t id) { return std::string(kLinks) + std::to_string(id) + "/"; }

// Returns the id under which `record` owns targets.
[[nodiscard]] inline std::optional<std::uint64_t> OwnIdOf(const std::optional<meta::SeqV>& record) {
  if (!record || !record->meta().has_cascade_id()) return std::nullopt;
  return record->meta().cascade_id();
}

// Returns the id of the owner to which `record` is bound.
[[nodiscard]] inline std::optional<std::uint64_t> OwnerIdOf(const std::optional<meta::SeqV>& record) {
  if (!record || !record->meta().has_owner_cascade_id()) return std::nullopt;
  return record->meta().owner_cascade_id();
}

[[nodiscard]] inline bool NeedsCascadeSwitch(const meta::TxnOp& operation) {
  return operation.has_enable_cascade() || operation.has_put_cascade_key() || operation.put_sequential().has_owner();
}

}  // namespace metasrv::sim
