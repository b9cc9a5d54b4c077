#include "ctl/offline/history/sql_advice.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"

namespace metasrv::ctl {
namespace {

// The words that Databend's parser does not take for the name of a table.
constexpr std::string_view kReservedWords =
    " all analyze and any array as asc attach between both by case cast check collate column create cross cube "
    "current_date current_time current_timestamp date_add date_diff date_part date_sub date_trunc default delete desc "
    "dictionary distinct else end except exists extract false fetch floating for from full function grant group "
    "grouping having ignore_result in inner insert intersect interval into is join lateral leading left like limit "
    "match_condition natural not null of offset on or order outer over partition pivot position procedure qualify "
    "range replace right rollup rows sample select semi anti asof set some source stage stream substring table task "
    "then to trailing trim true try_cast union unpivot update user using values when where window with ";

std::string Identifier(const std::string& name) {
  const auto is_plain = [](unsigned char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '_'; };
  const bool is_bare = !name.empty() && std::ranges::all_of(name, is_plain) &&
                       !absl::ascii_isdigit(static_cast<unsigned char>(name.front())) &&
                       !kReservedWords.contains(" " + name + " ");
  return is_bare ? name : "`" + absl::StrReplaceAll(name, {{"`", "``"}}) + "`";
}

std::string QualifiedName(const ObjectName& object) {
  return (object.database.empty() ? "" : Identifier(object.database) + ".") + Identifier(object.name);
}

void AddSql(std::string sql, Refusal& refusal) {
  refusal.text += "\n  " + Printable(sql);
  refusal.sql.push_back(std::move(sql));
}

void AddRenaming(const ObjectName& object, Refusal& refusal) {
  AddSql("ALTER " + absl::AsciiStrToUpper(std::string(object.kind)) + " " + QualifiedName(object) + " RENAME TO " +
             Identifier(object.name + "_new"),
         refusal);
}

}  // namespace

// The literal has its zone, because the session may have another. Databend's timestamps end with microseconds.
void AdviseTimeTravel(const ObjectName& table, const std::string& snapshot_time, LogIndex before, Refusal& refusal) {
  constexpr std::size_t kTimeLengthMax = std::string_view("2027-01-09 16:06:44.332000").size();
  const std::string time = snapshot_time.substr(0, std::min(snapshot_time.rfind(" UTC"), kTimeLengthMax));
  if (time.empty() || time.contains('\'') || time.contains('\\')) return;
  refusal.text += "\nTime travel reads " + Printable(table.Text()) + " as it was before entry " +
                  std::to_string(before.value()) + ", unless a purge has deleted that snapshot:";
  AddSql("SELECT * FROM " + QualifiedName(table) + " AT (TIMESTAMP => '" + time + "+00:00'::TIMESTAMP)", refusal);
}

void AdviseCopy(const ObjectName& table, LogIndex before, Refusal& refusal) {
  ObjectName copy = table;
  copy.name += "_new";
  refusal.text +=
      "\nStop its writers. These steps keep its present rows in another table, and return it to before entry " +
      std::to_string(before.value()) + ":";
  AddSql("CREATE TABLE " + QualifiedName(copy) + " AS SELECT * FROM " + QualifiedName(table), refusal);
}

void AdviseRenaming(const ObjectName& object, Refusal& refusal) {
  refusal.text += "\nThe name of " + Printable(object.Text()) + " is taken. Rename the newcomer, and repeat the undo:";
  AddRenaming(object, refusal);
}

void AdviseRenamingAndUndrop(const ObjectName& object, Refusal& refusal) {
  refusal.text += "\nThis brings back the old " + Printable(object.Text()) + ", and keeps the new one beside it:";
  AddRenaming(object, refusal);
  AddSql("UNDROP " + absl::AsciiStrToUpper(std::string(object.kind)) + " " + QualifiedName(object), refusal);
}

}  // namespace metasrv::ctl
