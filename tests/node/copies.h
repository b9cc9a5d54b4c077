#pragma once

#include <gtest/gtest.h>

#include "common/check.h"
#include "tests/support/node_world.h"

// Helpers that copy the data directories of a NodeWorld to other machines and start them there.
namespace metasrv::test {

// The directory of machine N is copied to machine N + kCopyOffset.
inline constexpr std::uint64_t kCopyOffset = 10;

// Adds the machine `to` with a copy of the current directory of machine `id`, and does not start it.
inline Machine& CopyOf(NodeWorld& world, std::uint64_t id, std::uint64_t to) {
  Machine& copy = world.Add(to);
  copy.seed = 1000 + to - kCopyOffset;
  copy.log.contents = world[id].log.contents;
  sm::WriteBatch rows;
  for (auto row = world[id].state.Scan("", ""); row->Valid(); row->Next()) {
    rows.Put(std::string(row->key()), std::string(row->value()));
  }
  CHECK(copy.state.Write(std::move(rows)));
  return copy;
}

inline Machine& CopyOf(NodeWorld& world, std::uint64_t id) { return CopyOf(world, id, id + kCopyOffset); }

// Starts the copy of machine `id`. Returns the error of the start, or an empty string if it succeeded.
inline std::string StartCopy(NodeWorld& world, std::uint64_t id) {
  world.Start(id + kCopyOffset);
  Machine& copy = world[id + kCopyOffset];
  if (!world.RunUntil([&] { return copy.started.has_value(); }, Duration::Seconds(200))) return "still starting";
  return copy.started->has_value() ? "" : copy.started->error();
}

inline bool Started(NodeWorld& world, std::uint64_t id) {
  return world.RunUntil([&] { return world[id].started.has_value(); }) && world[id].started->has_value();
}

inline bool Confirm(NodeWorld& world, std::uint64_t id) {
  bool is_accepted = false;
  world.node(id).ConfirmMove([&](const auto& result) { is_accepted = result.has_value(); });
  return is_accepted;
}

inline bool AwaitsConfirmation(NodeWorld& world, std::uint64_t id) {
  return world.RunUntil([&] { return world.node(id).status().wait.is_confirmable(); });
}

// Stops nodes 1 to `size` and copies their directories. The first copy has `single`, and the others name it in `join`.
inline void StopAndCopy(NodeWorld& world, std::uint64_t size) {
  for (std::uint64_t id = 1; id <= size; ++id) {
    world.Crash(id);
    Machine& copy = CopyOf(world, id);
    copy.options.single = id == 1;
    if (id > 1) copy.options.join = {world[1 + kCopyOffset].endpoint};
  }
}

inline void StartAll(NodeWorld& world, std::initializer_list<std::uint64_t> ids) {
  for (const std::uint64_t id : ids) world.Start(id);
  for (const std::uint64_t id : ids) ASSERT_TRUE(Started(world, id)) << id;
}

inline void GrowWithData(NodeWorld& world, std::uint64_t size) {
  world.GrowTo(size);
  ASSERT_TRUE(world.Put(1, "k", "v").ok());
  world.loop.RunFor(Duration::Seconds(1));
}

}  // namespace metasrv::test
