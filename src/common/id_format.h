#pragma once

#include <cstdint>
#include <format>

#include "common/ids.h"

// Lets std::format print ids, terms, seqs and log indexes as numbers, with the options of a number.
template <class Tag>
struct std::formatter<metasrv::Strong<Tag>> : std::formatter<std::uint64_t> {
  auto format(auto id, auto& context) const { return std::formatter<std::uint64_t>::format(id.value(), context); }
};

template <>
struct std::formatter<metasrv::LogIndex> : std::formatter<metasrv::Seq> {};
