#include "backup/format/parse.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "backup/format/value_json.h"

namespace metasrv::backup {
namespace {

using json::As;
using json::Bool;
using json::Cursor;
using json::JsonParser;
using json::KnownName;
using json::Optional;
using json::ReadFn;
using json::ReadMessage;
using json::Required;
using json::String;
using json::U64;
using json::Unit;
using json::With;

// `{"key":K,"value":V}`, the content of every state line and of most lines of the older versions.
bool ReadKeyValue(Cursor c, ReadFn key, ReadFn value) {
  return c.Object({Required("key", key), Required("value", value)});
}

// A key that only has to be one of a few names: the variant of the value says what the line is. To be used at once.
ReadFn AnyNameOf(std::initializer_list<std::string_view> names) {
  return [names](Cursor c) {
    std::string name;
    if (!c.String(&name)) return false;
    return std::ranges::count(names, name) > 0 || c.FailUnknown("unknown variant `" + name + "`");
  };
}

// The record of `out` as a T to be filled; made when the line turns out to be one.
template <class T>
T* Make(Line* out, Part part) {
  out->part = part;
  return &out->record.emplace<T>();
}

// --- Header (export-format.md §4.1)

ReadFn Version(std::string* out) {
  auto name = [out](std::string_view text) {
    return Unit(text, [=](Cursor) {
      *out = text;
      return true;
    });
  };
  return [name](Cursor c) { return c.Variant({name("V0"), name("V001"), name("V002"), name("V003"), name("V004")}); };
}

bool ReadHeader(Cursor c, Line* out) {
  auto* header = Make<HeaderLine>(out, Part::kHeader);
  auto value = [=](Cursor v) {
    std::string ignored;
    return v.Object({Required("version", Version(&header->version)), Optional("upgrading", Version(&ignored)),
                     Optional("cleaning", Bool([](bool) {}))});
  };
  return ReadKeyValue(c, String(&header->key), value);
}

// --- Log part (export-format.md §4.2)

bool ReadNodeId(Cursor c, Line* out) {
  auto* line = Make<NodeIdLine>(out, Part::kLog);
  bool null = false;
  return c.IsNull(&null) && (null || U64([=](auto id) { line->id = NodeId(id); })(c));
}

bool ReadVoteLine(Cursor c, Line* out) { return ReadOptionalVote(c, &Make<VoteLine>(out, Part::kLog)->vote); }

bool ReadCommitted(Cursor c, Line* out) { return ReadOptionalLogId(c, &Make<CommittedLine>(out, Part::kLog)->id); }

bool ReadPurged(Cursor c, Line* out) { return ReadOptionalLogId(c, &Make<PurgedLine>(out, Part::kLog)->id); }

bool ReadLogEntry(Cursor c, Line* out) { return ReadEntry(c, &Make<EntryLine>(out, Part::kLog)->entry); }

// --- Log part of the older versions (export-format.md §5)

bool ReadStateMachineId(Cursor c, Line* out) {
  Make<IgnoredLine>(out, Part::kLog);
  int count = 0;
  auto number = [&](Cursor element) {
    std::uint64_t ignored = 0;
    ++count;
    return element.U64(&ignored);
  };
  return c.Array(number) && (count == 2 || c.Fail("invalid length: expected two numbers"));
}

bool ReadRaftState(Cursor c, Line* out) {
  auto value = [=](Cursor v) {
    return v.Variant(
        {With("NodeId",
              [=](Cursor id) {
                auto* line = Make<NodeIdLine>(out, Part::kLog);
                return U64([=](auto n) { line->id = NodeId(n); })(id);
              }),
         With("HardState",
              [=](Cursor vote) { return ReadVote(vote, &Make<VoteLine>(out, Part::kLog)->vote.emplace()); }),
         With("StateMachineId", [=](Cursor id) { return ReadStateMachineId(id, out); }),
         With("Committed", [=](Cursor id) { return ReadCommitted(id, out); })});
  };
  return ReadKeyValue(c, AnyNameOf({"Id", "HardState", "StateMachineId", "Committed"}), value);
}

bool ReadLogs(Cursor c, Line* out) {
  return ReadKeyValue(c, U64([](auto) {}), [=](Cursor v) { return ReadLogEntry(v, out); });
}

bool ReadLogMeta(Cursor c, Line* out) {
  auto purged = [=](Cursor id) { return ReadLogId(id, &Make<PurgedLine>(out, Part::kLog)->id.emplace()); };
  return ReadKeyValue(c, AnyNameOf({"LastPurged"}), [=](Cursor v) { return v.Variant({With("LogId", purged)}); });
}

// --- State part (export-format.md §4.3)

bool ReadSequences(Cursor c, Line* out) {
  auto* line = Make<SequencesLine>(out, Part::kState);
  std::string ignored;
  return ReadKeyValue(c, String(&ignored), U64([=](auto v) { line->last_seq = v; }));
}

bool ReadLastApplied(Cursor c, Line* out) { return ReadLogId(c, &Make<LastAppliedLine>(out, Part::kState)->id); }

bool ReadInitialized(Cursor c, Line* out) {
  Make<IgnoredLine>(out, Part::kState);
  return Bool([](bool) {})(c);
}

bool ReadLastMembership(Cursor c, Line* out) {
  return ReadStoredMembership(c, &Make<LastMembershipLine>(out, Part::kState)->membership);
}

bool ReadFeatures(Cursor c, Line* out) {
  std::vector<std::string>* names = &Make<FeaturesLine>(out, Part::kState)->names;
  if (!c.Array([names](Cursor name) { return name.String(&names->emplace_back()); })) return false;
  std::ranges::sort(*names);
  names->erase(std::ranges::unique(*names).begin(), names->end());
  return true;
}

// Each key of a StateMachineMeta line has the variant of its value, and that variant's reader, at the same place.
constexpr auto kMetaKeys = std::to_array<KnownName>({{.name = "LastApplied", .unit = true},
                                                     {.name = "Initialized", .unit = true},
                                                     {.name = "LastMembership", .unit = true},
                                                     {.name = "Features", .unit = true}});
constexpr auto kMetaValues = std::to_array<KnownName>({{"LogId"}, {"Bool"}, {"Membership"}, {"Features"}});
constexpr std::array kMetaReaders = {ReadLastApplied, ReadInitialized, ReadLastMembership, ReadFeatures};

bool ReadStateMachineMeta(Cursor c, Line* out) {
  std::size_t key = 0;
  std::size_t value = 0;
  const auto read_key = [&key](Cursor name) {
    return name.Variant(kMetaKeys, [&key](std::size_t place, Cursor) {
      key = place;
      return true;
    });
  };
  const auto read_value = [&value, out](Cursor variant) {
    return variant.Variant(kMetaValues, [&value, out](std::size_t place, Cursor content) {
      value = place;
      return kMetaReaders[place](content, out);
    });
  };
  if (!ReadKeyValue(c, read_key, read_value)) return false;
  return key == value ||
         c.Fail("StateMachineMeta " + std::string(kMetaKeys[key].name) + ": the value is `" +
                std::string(kMetaValues[value].name) + "` instead of `" + std::string(kMetaValues[key].name) + "`");
}

bool ReadNodeLine(Cursor c, Line* out) {
  auto* line = Make<NodeLine>(out, Part::kState);
  return ReadKeyValue(c, U64([=](auto v) { line->id = NodeId(v); }), As(ReadMessage<meta::Node>, &line->node));
}

bool ReadExpire(Cursor c, Line* out) {
  auto* line = Make<ExpireLine>(out, Part::kState);
  auto key = [=](Cursor k) {
    return k.Object({Required("time_ms", U64([=](auto v) { line->time_ms = v; })),
                     Required("seq", U64([=](auto v) { line->seq = v; }))});
  };
  auto value = [=](Cursor v) {
    return v.Object({Optional("seq", U64([=](auto seq) { line->value.set_seq(seq); })),
                     Required("key", String(line->value.mutable_key()))});
  };
  if (!ReadKeyValue(c, key, value)) return false;
  if (line->value.seq() == 0) line->value.set_seq(1);
  return true;
}

bool ReadGenericKv(Cursor c, Line* out) {
  auto* line = Make<KvLine>(out, Part::kState);
  return ReadKeyValue(c, String(&line->key), As(ReadMessage<meta::SeqV>, &line->record));
}

// --- Whole lines

struct LineKind {
  std::string_view name;
  bool (*read)(Cursor, Line*);
};
constexpr std::array kLineKinds = {LineKind{"DataHeader", ReadHeader},
                                   LineKind{"NodeId", ReadNodeId},
                                   LineKind{"Vote", ReadVoteLine},
                                   LineKind{"Committed", ReadCommitted},
                                   LineKind{"Purged", ReadPurged},
                                   LineKind{"LogEntry", ReadLogEntry},
                                   LineKind{"RaftStateKV", ReadRaftState},
                                   LineKind{"Logs", ReadLogs},
                                   LineKind{"LogMeta", ReadLogMeta},
                                   LineKind{"Sequences", ReadSequences},
                                   LineKind{"StateMachineMeta", ReadStateMachineMeta},
                                   LineKind{"Nodes", ReadNodeLine},
                                   LineKind{"Expire", ReadExpire},
                                   LineKind{"GenericKV", ReadGenericKv}};
constexpr auto kLineNames = [] {
  std::array<KnownName, kLineKinds.size()> names;
  std::ranges::transform(kLineKinds, names.begin(), [](const LineKind& kind) { return KnownName{kind.name}; });
  return names;
}();

bool ReadEntryObject(Cursor c, Line* out) {
  return c.Variant(kLineNames, [out](std::size_t place, Cursor content) {
    out->variant = kLineKinds[place].name;
    return kLineKinds[place].read(content, out);
  });
}

bool ReadLine(Cursor c, Line* out) {
  int position = 0;
  auto element = [&](Cursor value) {
    switch (position++) {
      case 0: return value.String(&out->tree);
      case 1: out->entry_column = value.Column(); return ReadEntryObject(value, out);
      default: return value.Fail("trailing characters: a line has two elements");
    }
  };
  return c.Array(element) && (position == 2 || c.Fail("invalid length: a line has two elements"));
}

}  // namespace

struct LineParser::Buffers {
  JsonParser parser;
};

LineParser::LineParser(json::UnknownMembers unknown) : buffers_(std::make_unique<Buffers>(JsonParser(unknown))) {}
LineParser::~LineParser() = default;
LineParser::LineParser(LineParser&&) noexcept = default;
LineParser& LineParser::operator=(LineParser&&) noexcept = default;

std::expected<Line, ParseError> LineParser::Parse(std::string_view text) {
  if (text.size() > kLineBytesMax) {
    return std::unexpected(ParseError{"the line has " + std::to_string(text.size()) + " bytes; at most " +
                                          std::to_string(kLineBytesMax) + " are read: is this a backup?",
                                      kLineBytesMax + 1});
  }
  // Most of a backup consists of the values at the end of its records' lines.
  if (Line line; buffers_->parser.ParseEndingInBytes(text, "}}}]", As(ReadLine, &line))) return line;
  Line line;
  if (auto error = buffers_->parser.Parse(text, As(ReadLine, &line))) return std::unexpected(std::move(*error));
  return line;
}

}  // namespace metasrv::backup
