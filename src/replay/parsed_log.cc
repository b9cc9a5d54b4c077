#include "replay/parsed_log.h"

#include <string_view>
#include <tuple>
#include <utility>

#include "replay/knobs.h"
#include "sm/operation_traits.h"
#include "sm/row_codec.h"

namespace metasrv::replay {
namespace {

using Keys = std::vector<std::string_view>;

constexpr std::size_t kArenaBlockBytes = std::size_t{1} << 20U;

// A leader writes no field into a LaterCommand that it does not know itself.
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

void AddKeys(const meta::TxnCondition& condition, Keys& keys) {
  if (!condition.has_keys_with_prefix()) keys.push_back(condition.key());
}

void AddKeys(const meta::BooleanExpression& expression, Keys& keys) {
  for (const auto& child : expression.sub_expressions()) AddKeys(child, keys);
  for (const auto& condition : expression.conditions()) AddKeys(condition, keys);
}

void AddKeys(const pb::Predicate& predicate, Keys& keys) {
  if (predicate.has_leaf()) return AddKeys(predicate.leaf(), keys);
  for (const auto& child : (predicate.has_all() ? predicate.all() : predicate.any()).children()) AddKeys(child, keys);
}

void AddKeys(const meta::TxnOp& operation, Keys& keys) {
  if (const auto written = sm::WrittenBy(operation)) {
    keys.push_back(written->counter != nullptr ? *written->counter : *written->key);
  }
  if (operation.has_get()) keys.push_back(operation.get().key());
  if (operation.has_delete_()) keys.push_back(operation.delete_().key());
}

void AddKeys(const pb::Command& command, Keys& keys) {
  if (command.has_upsert_kv()) keys.push_back(command.upsert_kv().key());
  for (const auto& condition : command.transaction().condition()) AddKeys(condition, keys);
  for (const auto& branch : command.transaction().operations()) AddKeys(branch.predicate(), keys);
  for (const auto& branch : command.kv_transaction().branches()) AddKeys(branch.predicate(), keys);
  std::ignore = sm::AnyOperation(command, [&keys](const meta::TxnOp& operation) {
    AddKeys(operation, keys);
    return false;
  });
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
  Keys keys;
  keys.reserve(commands.size());
  for (const pb::Command* command : commands) {
    if (command != nullptr) AddKeys(*command, keys);
  }
  return keys;
}

}  // namespace metasrv::replay
