#include "ctl/offline/values/grants.h"

#include <algorithm>
#include <array>
#include <bit>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "common/join.h"
#include "common/result.h"
#include "ctl/offline/values/stored_value.h"
#include "ctl/offline/values/value_text.h"

namespace metasrv::ctl {
namespace {

using SortedJson = nlohmann::json;

// One kind of object in a grant. `field` is the field of Databend's GrantObject that is set for this kind. Its message
// has `names` string fields, followed by `ids` numeric fields.
struct Kind {
  int field;
  std::string_view object;
  int names;
  int ids;
  bool is_string = false;  // The field is the name itself, not a message.
};

constexpr std::array<Kind, 14> kKinds = {{{1, "Global", 0, 0},
                                          {2, "Database", 2, 0},
                                          {3, "Table", 3, 0},
                                          {4, "UDF", 1, 0},
                                          {5, "Stage", 1, 0},
                                          {6, "DatabaseById", 1, 1},
                                          {7, "TableById", 1, 2},
                                          {8, "Warehouse", 1, 0},
                                          {9, "Connection", 1, 0},
                                          {10, "Sequence", 1, 0},
                                          {11, "Procedure", 0, 1},
                                          {12, "MaskingPolicy", 0, 1},
                                          {13, "RowAccessPolicy", 0, 1},
                                          {14, "Integration", 1, 0, true}}};

// By the bit of Databend's UserPrivilegeType.
constexpr auto kPrivilegeNames = std::to_array<std::string_view>({"USAGE",
                                                                  "CREATE",
                                                                  "SELECT",
                                                                  "INSERT",
                                                                  "SET",
                                                                  "UPDATE",
                                                                  "DELETE",
                                                                  "DROP",
                                                                  "ALTER",
                                                                  "SUPER",
                                                                  "CREATE USER",
                                                                  "CREATE ROLE",
                                                                  "GRANT",
                                                                  "CREATE STAGE",
                                                                  "DROP ROLE",
                                                                  "DROP USER",
                                                                  "CREATE DATAMASK",
                                                                  "OWNERSHIP",
                                                                  "READ",
                                                                  "WRITE",
                                                                  "CREATE DATABASE",
                                                                  "CREATE WAREHOUSE",
                                                                  "CREATE CONNECTION",
                                                                  "ACCESS CONNECTION",
                                                                  "CREATE SEQUENCE",
                                                                  "ACCESS SEQUENCE",
                                                                  "CREATE PROCEDURE",
                                                                  "ACCESS PROCEDURE",
                                                                  "APPLY MASKING POLICY",
                                                                  "CREATE MASKING POLICY",
                                                                  "APPLY ROW ACCESS POLICY",
                                                                  "CREATE ROW ACCESS POLICY"});

std::string PrivilegeBits(std::uint64_t privileges) {
  std::string text = "0b";
  for (int bit = std::max<int>(static_cast<int>(std::bit_width(privileges)), 1) - 1; bit >= 0; --bit)
    text += (privileges >> static_cast<unsigned>(bit) & 1U) != 0 ? '1' : '0';
  return text;
}

std::string PrivilegeNames(std::uint64_t privileges) {
  std::string text;
  for (; privileges != 0; privileges &= privileges - 1) {
    const auto bit = static_cast<std::size_t>(std::countr_zero(privileges));
    text += (text.empty() ? "" : " | ") +
            (bit < kPrivilegeNames.size() ? std::string(kPrivilegeNames.at(bit)) : "bit " + std::to_string(bit));
  }
  return text.empty() ? "none" : text;
}

// Parses a nested message. Errors: it is malformed, or its version is unsupported.
std::expected<WireFields, std::string> ReadPart(std::string_view bytes) {
  ASSIGN_OR_RETURN(WireFields part, WireFields::Parse(bytes));
  RETURN_IF_ERROR(CheckVersion(part));
  return part;
}

std::expected<Grant, std::string> ReadEntry(std::string_view bytes) {
  ASSIGN_OR_RETURN(const WireFields entry, ReadPart(bytes));
  ASSIGN_OR_RETURN(const WireFields object, ReadPart(entry.Text(1)));
  const auto kind = std::ranges::find_if(kKinds, [&](const Kind& known) { return object.Has(known.field); });
  if (kind == kKinds.end()) {
    const int field = object.Fields().front();
    return std::unexpected(field == kVersionField ? "it has no object"
                                                  : "its object is of the unknown kind " + std::to_string(field));
  }
  Grant grant{kind->object, {}, {}, entry.Number(2)};
  if (kind->is_string) {
    grant.names.push_back(object.Text(kind->field));
    return grant;
  }
  ASSIGN_OR_RETURN(const WireFields content, WireFields::Parse(object.Text(kind->field)));
  for (int field = 1; field <= kind->names; ++field) grant.names.push_back(content.Text(field));
  for (int i = 1; i <= kind->ids; ++i) grant.ids.push_back(content.Number(kind->names + i));
  return grant;
}

std::optional<Grant> ParseLegacyJson(const SortedJson& entry) {
  const SortedJson& object = entry.at("object");
  const std::string name = object.is_string() ? object.get<std::string>() : object.items().begin().key();
  const auto kind = std::ranges::find(kKinds, name, &Kind::object);
  if (kind == kKinds.end()) return std::nullopt;
  Grant grant{kind->object, {}, {}, entry.value("privileges", std::uint64_t{0})};
  if (object.is_string()) return kind->names + kind->ids == 0 ? std::optional(std::move(grant)) : std::nullopt;
  const SortedJson& content = object.items().begin().value();
  for (const SortedJson& value : content.is_array() ? content : SortedJson::array({content})) {
    if (value.is_string()) {
      grant.names.push_back(value);
    } else {
      grant.ids.push_back(value);
    }
  }
  const bool is_whole = std::cmp_equal(grant.names.size(), kind->names) && std::cmp_equal(grant.ids.size(), kind->ids);
  return is_whole ? std::optional(std::move(grant)) : std::nullopt;
}

std::optional<Grants> ParseLegacyJson(std::string_view value) {
  try {
    const SortedJson json = SortedJson::parse(value);
    Grants grants;
    const SortedJson found = json.value("grants", SortedJson::object());
    for (const SortedJson& entry : found.value("entries", SortedJson::array())) {
      if (auto grant = ParseLegacyJson(entry)) {
        grants.entries.push_back(*std::move(grant));
      } else {
        grants.undecoded.push_back("the grant " + entry.dump());
      }
    }
    for (const SortedJson& role : found.value("roles", SortedJson::array()))
      grants.roles.insert(role.get<std::string>());
    return grants;
  } catch (const SortedJson::exception&) {
    return std::nullopt;
  }
}

}  // namespace

std::expected<Grants, std::string> ReadGrants(std::string_view value, int field) {
  const auto message = ReadStoredValue(value);
  const auto version = message ? CheckVersion(*message) : std::unexpected(message.error());
  if (version) return GrantsOf(message->Text(field));
  if (auto grants = ParseLegacyJson(value)) return *std::move(grants);
  return std::unexpected(version.error());
}

Grants GrantsOf(std::string_view message) {
  Grants grants;
  const auto set = ReadPart(message);
  if (!set) {
    if (!message.empty()) grants.undecoded.push_back("all grants: " + set.error());
    return grants;
  }
  for (const std::string& entry : set->Texts(1)) {
    if (auto grant = ReadEntry(entry)) {
      grants.entries.push_back(*std::move(grant));
    } else {
      grants.undecoded.push_back("a grant: " + grant.error());
    }
  }
  for (const std::string& role : set->Texts(2)) {
    if (const auto pair = WireFields::Parse(role)) {
      grants.roles.insert(pair->Text(1));
    } else {
      grants.undecoded.push_back("a role: " + pair.error());
    }
  }
  return grants;
}

std::string GrantsText(const Grants& grants, Privileges privileges) {
  std::string text = "UserGrantSet { entries: [";
  for (const Grant& grant : grants.entries) {
    if (!text.ends_with('[')) text += ", ";
    std::string parts;
    for (const std::string& name : grant.names) parts += (parts.empty() ? "" : ", ") + QuotedText(name);
    for (const std::uint64_t id : grant.ids) parts += (parts.empty() ? "" : ", ") + std::to_string(id);
    text.append(grant.object);
    if (!parts.empty()) text += "(" + parts + ")";
    text += ": " + (privileges == Privileges::kByName ? PrivilegeNames : PrivilegeBits)(grant.privileges);
  }
  text += "], roles: {" + JoinTexts(grants.roles, ", ", QuotedText) + "}";
  if (!grants.undecoded.empty()) text += ", not_decoded: [" + JoinTexts(grants.undecoded, ", ", QuotedText) + "]";
  return text + " }";
}

}  // namespace metasrv::ctl
