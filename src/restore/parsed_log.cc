#include "restore/parsed_log.h"

#include <string_view>
#include <utility>

#include "restore/knobs.h"
#include "sm/command_keys.h"
#include "sm/row_codec.h"

namespace metasrv::restore {
namespace {

constexpr std::size_t kArenaBlockBytes = std::size_t{1} << 20U;

// A leader writes only fields that it knows into a LaterCommand, so any unknown field comes from a newer version.
bool HasUnknownOperation(std::string_view payload) {
  pb::LaterCommand later;
  if (!sm::IsLaterCommand(payload) || !sm::ParseCommand(payload, later)) return false;
  const std::size_t size = later.ByteSizeLong();
  later.DiscardUnknownFields();
  return later.ByteSizeLong() != size;
}

bool IsUnknown(const pb::Command& command, std::string_view payload) {
  return command.cmd_case() == pb::Command::CMD_NOT_SET || HasUnknownOperation(payload) ||
         (command.has_upsert_kv() && command.upsert_kv().value().kind_case() == pb::Operation::KIND_NOT_SET);
}

std::unique_ptr<google::protobuf::Arena> NewArena() {
  google::protobuf::ArenaOptions options;
  options.max_block_size = kArenaBlockBytes;
  return std::make_unique<google::protobuf::Arena>(options);
}

}  // namespace

ParsedLog ParseCommands(Chunk content) {
  ParsedLog log{.content = std::move(content), .arena = NewArena()};
  pb::Command discarded;
  for (auto& [entry, time] : log.content.entries) {
    pb::Command*& kept = log.commands.emplace_back();
    if (entry.kind != EntryKind::kNormal || entry.payload->empty()) continue;
    const bool fits = log.arena->SpaceAllocated() < knobs.arena_bytes_max;
    pb::Command& command = fits ? *google::protobuf::Arena::CreateMessage<pb::Command>(log.arena.get()) : discarded;
    if (!sm::ParseCommand(*entry.payload, command)) continue;
    if (time == WallMillis()) time = WallMillis(command.time_ms());
    if (IsUnknown(command, *entry.payload)) log.unknown_commands.push_back(entry.id);
    if (fits) kept = &command;
  }
  return log;
}

std::vector<std::string_view> KeysNamedBy(std::span<pb::Command* const> commands) {
  std::vector<std::string_view> keys;
  keys.reserve(commands.size());
  for (const pb::Command* command : commands) {
    if (command != nullptr) sm::AddNamedKeys(*command, keys);
  }
  return keys;
}

}  // namespace metasrv::restore
