#include <absl/strings/ascii.h>
#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <nlohmann/json.hpp>

#include "backup/format/encode.h"
#include "backup/format/parse.h"
#include "tests/backup/document.h"
#include "tests/backup/random_records.h"

namespace metasrv::backup {
namespace {

RC_GTEST_PROP(RoundTrip, EveryRecordReadsBackAsItself, ()) {
  Record record = AnyRecord();
  std::string text = TextOf(record);
  LineParser parser;
  auto line = parser.Parse(text);
  RC_ASSERT(line.has_value());
  RC_ASSERT(line->record.index() == record.index());
  RC_ASSERT(TextOf(line->record) == text);
}

RC_GTEST_PROP(RoundTrip, AStateLineShowsARecordAsEveryOtherOutputDoes, ()) {
  KvLine line{.key = "k"};
  line.record.set_seq(AnyU64());
  line.record.set_data(AnyText());
  if (Coin()) line.record.mutable_meta();
  if (Coin()) line.record.mutable_meta()->set_expire_at(AnyU64());
  if (Coin()) line.record.mutable_meta()->set_proposed_at_ms(AnyU64());
  if (Coin()) line.record.mutable_meta()->set_cascade_id(AnyU64());
  if (Coin()) line.record.mutable_meta()->set_owner_cascade_id(AnyU64());
  RC_ASSERT(TextOf(line) == R"(["state_machine/0",{"GenericKV":{"key":"k","value":)" + ToJson(line.record) + "}}]");
}

RC_GTEST_PROP(RoundTrip, EveryCommandKeepsItsBytes, ()) {
  Entry entry = Entry::Normal(AnyLogId(), sm::Serialize(AnyCommand()));
  LineParser parser;
  auto line = parser.Parse(TextOf(EntryLine{entry}));
  RC_ASSERT(line.has_value());
  RC_ASSERT(std::get<EntryLine>(line->record).entry == entry);
}

RC_GTEST_PROP(RoundTrip, ACanonicalDocumentIsAFixedPoint, ()) {
  Lines lines = AnyDocument();
  auto directory = Import(lines);
  RC_ASSERT(directory.has_value());
  RC_ASSERT(Export(**directory) == lines);
}

RC_GTEST_PROP(RoundTrip, ACanonicalDocumentComesBackThroughTheBinaryForm, ()) {
  const Lines lines = AnyDocument();
  BinaryEncoder encoder;
  std::string binary;
  for (const std::string& line : lines) {
    pb::BackupPart part;
    part.set_line(line);
    RC_ASSERT(encoder.Add(part, binary).has_value());
  }
  encoder.Finish(binary);
  const auto directory = ImportBinary(PartsOf(binary));
  RC_ASSERT(directory.has_value());
  RC_ASSERT(Export(**directory) == lines);
}

// Adds the objects in `value` that must know all their members. `name` is that of the member that holds `value`.
void AddClosedObjects(nlohmann::json& value, const std::string& name, std::vector<nlohmann::json*>& objects) {
  // The keys of `nodes` are data, and the members of a variant are its alternatives.
  if (!value.is_structured() || name == "nodes") return;
  const bool is_variant = value.is_object() && !value.empty() && absl::ascii_isupper(value.begin().key().front());
  if (value.is_object() && !is_variant && name != "LogEntry") objects.push_back(&value);
  for (const auto& item : value.items()) AddClosedObjects(item.value(), item.key(), objects);
}

RC_GTEST_PROP(RoundTrip, AnUnknownMemberIsRefusedByNameUnlessTheParserIgnoresThem, ()) {
  const std::string text = TextOf(AnyRecord());
  nlohmann::json line = nlohmann::json::parse(text);
  std::vector<nlohmann::json*> objects;
  AddClosedObjects(line, "", objects);
  RC_PRE(!objects.empty());
  nlohmann::json& object = *objects[static_cast<std::size_t>(Below(static_cast<int>(objects.size())))];
  object["novelty"] = Coin() ? nlohmann::json() : nlohmann::json(7);
  const auto refused = LineParser().Parse(line.dump());
  RC_ASSERT(!refused.has_value());
  RC_ASSERT(refused.error().is_unknown);
  RC_ASSERT(refused.error().reason == "unknown field `novelty`; a newer release is needed to read this data");
  RC_ASSERT(TextOf(LineParser(json::UnknownMembers::kIgnore).Parse(line.dump()).value().record) == text);
}

RC_GTEST_PROP(RoundTrip, ABrokenLineIsRefusedOrMeansSomething, ()) {
  std::string text = TextOf(AnyRecord());
  for (int i = 1 + Below(4); i > 0; --i) {
    std::size_t at = static_cast<std::size_t>(Below(static_cast<int>(text.size())));
    static constexpr char kBytes[] = "[]{},:\"\\0123456789nulltruefalse-+eE. \x80\xff";
    switch (Below(3)) {
      case 0: text[at] = kBytes[Below(sizeof(kBytes) - 1)]; break;
      case 1: text.erase(at); break;
      default: text.insert(at, 1, kBytes[Below(sizeof(kBytes) - 1)]); break;
    }
    if (text.empty()) break;
  }
  LineParser parser;
  auto line = parser.Parse(text);
  if (!line.has_value() || std::holds_alternative<IgnoredLine>(line->record)) return;
  std::string again = TextOf(line->record);
  auto reread = parser.Parse(again);
  RC_ASSERT(reread.has_value());
  RC_ASSERT(TextOf(reread->record) == again);
}

}  // namespace
}  // namespace metasrv::backup
