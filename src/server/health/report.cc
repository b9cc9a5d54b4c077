#include "server/health/report.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <type_traits>
#include <utility>

#include "common/parse.h"

namespace metasrv::server {
namespace {

using Json = nlohmann::ordered_json;

void ForEachField(auto& report, const auto& visit) {
  visit("version", report.version);
  visit("revision", report.revision);
  visit("uptime_ms", report.uptime_ms);
  visit("state", report.role);
  visit("term", report.term);
  visit("voters", report.voters);
  visit("cluster", report.cluster);
  visit("rival", report.foreign_leader);
  visit("waiting", report.waiting);
  visit("enrolment", report.membership_state);
  visit("foreign_join", report.foreign_join);
  visit("starting", report.starting);
  visit("read", report.read);
  visit("entries", report.entries);
  visit("committed", report.committed);
  visit("applied", report.applied);
  visit("installing", report.installing);
  visit("stop", report.stop);
  visit("unreachable", report.unreachable);
  visit("asked_by", report.asked_by);
  visit("reached_limits", report.reached_limits);
  visit("directory", report.directory);
  visit("disk", report.disk);
  visit("sync_ms", report.sync_ms);
  visit("write_hangs", report.write_hangs);
  visit("space", report.space);
  visit("file_error", report.file_error);
  visit("shortage", report.shortage);
  visit("quarantined", report.quarantined);
  visit("disputes", report.disputes);
  visit("repairs", report.repairs);
  visit("clock_ms", report.clock_ms);
  visit("log_time_ms", report.log_time_ms);
  visit("access_warnings", report.access_warnings);
  visit("access_options", report.access_settings.options);
  visit("logins", report.access_settings.roles);
  visit("password_digests", report.access_settings.password_digests);
  visit("certificates", report.certificates);
}

void ForEachArchiveField(auto& report, const auto& visit) {
  visit("url", report.archive_url);
  visit("key_id", report.archive_key_id);
  visit("warnings", report.archive_warnings);
  visit("left_behind", report.left_behind);
  visit("restore_command", report.restore_command);
  visit("began_empty", report.began_empty);
}

template <class Item>
void ForEachItemField(Item& item, const auto& visit) {
  if constexpr (std::is_same_v<const Item, const access::Warning>) {
    visit("text", item.text);
    visit("remedy", item.remedy);
    visit("is_fault", item.is_fault);
  } else {
    visit("file", item.file);
    visit("setting", item.setting);
    visit("not_before", item.not_before);
    visit("not_after", item.not_after);
    visit("date", item.date);
  }
}

// The JSON names of the enumerators, indexed by value. They are released and must not change.
constexpr std::array kRoleNames = {"Learner", "Follower", "Candidate", "Leader"};
constexpr std::array kStopNames = {"", "waiting", "stopping"};
constexpr std::array kDiskNames = {"ok", "slow", "stalled"};

Json FieldJson(const auto& value) { return value; }
Json FieldJson(const std::optional<std::string>& text) { return text.value_or(""); }
Json FieldJson(const std::optional<RoleName>& role) {
  return role ? kRoleNames.at(std::to_underlying(*role)) : "Shutdown";
}
Json FieldJson(const StopState& stop) { return kStopNames.at(std::to_underlying(stop)); }
Json FieldJson(const DiskLevel& disk) { return kDiskNames.at(std::to_underlying(disk)); }
// The cluster id is sent as a string, because JavaScript rounds large numbers.
Json FieldJson(const ClusterId& cluster) { return cluster == ClusterId() ? "" : std::to_string(cluster.value()); }
template <class Item>
Json FieldJson(const std::vector<Item>& items) {
  Json list = Json::array();
  for (const Item& item : items) {
    ForEachItemField(item, [&json = list.emplace_back()](const char* name, const auto& value) { json[name] = value; });
  }
  return list;
}

auto FieldWriter(Json& json) {
  return [&json](const char* name, const auto& value) { json[name] = FieldJson(value); };
}

std::string TextIn(const Json& json) { return json.is_string() ? json.get<std::string>() : ""; }

template <class Enum>
std::optional<Enum> ValueNamed(const Json& json, const auto& names) {
  const auto found = std::find(names.begin(), names.end(), TextIn(json));
  return found == names.end() ? std::nullopt : std::optional(static_cast<Enum>(found - names.begin()));
}

// Reads an enumerator from its number. An unknown value from a later version becomes `last`, which stands for an
// unhealthy state.
template <class Enum>
Enum ValueUpTo(const Json& json, Enum last) {
  return json.is_number_unsigned() && json.get<std::uint64_t>() < std::to_underlying(last) ? json.get<Enum>() : last;
}

void ReadField(const Json& json, std::string& text) { text = TextIn(json); }
void ReadField(const Json& json, std::optional<std::string>& text) {
  if (!TextIn(json).empty()) text = TextIn(json);
}
void ReadField(const Json& json, bool& flag) { flag = json.is_boolean() && json.get<bool>(); }
void ReadField(const Json& json, std::uint64_t& number) {
  number = json.is_number_unsigned() ? json.get<std::uint64_t>() : 0;
}
void ReadField(const Json& json, ClusterId& cluster) { cluster = ClusterId(ParseNumber(TextIn(json)).value_or(0)); }
void ReadField(const Json& json, std::optional<RoleName>& role) { role = ValueNamed<RoleName>(json, kRoleNames); }
void ReadField(const Json& json, StopState& stop) {
  stop = ValueNamed<StopState>(json, kStopNames).value_or(StopState::kStopping);
}
void ReadField(const Json& json, DiskLevel& disk) {
  disk = ValueNamed<DiskLevel>(json, kDiskNames).value_or(DiskLevel::kOk);
}
void ReadField(const Json& json, SpaceLevel& space) { space = ValueUpTo(json, SpaceLevel::kCritical); }
void ReadField(const Json& json, MembershipState& membership_state) {
  membership_state = ValueUpTo(json, MembershipState::kRemoved);
}
void ReadField(const Json& json, ReadOutcome& read) { read = ValueUpTo(json, ReadOutcome::kTimedOut); }
void ReadField(const Json& json, std::set<std::uint64_t>& ids) {
  for (const Json& id : json) {
    if (id.is_number_unsigned()) ids.insert(id.get<std::uint64_t>());
  }
}
void ReadField(const Json& json, std::map<std::string, std::string>& texts) {
  if (!json.is_object()) return;
  for (const auto& [name, text] : json.items()) texts[name] = TextIn(text);
}
template <class Item>
void ReadField(const Json& json, std::vector<Item>& items);

auto FieldReader(const Json& json) {
  return [&json](const char* name, auto& value) {
    if (json.contains(name)) ReadField(json.at(name), value);
  };
}

template <class Item>
void ReadField(const Json& json, std::vector<Item>& items) {
  for (const Json& item : json) ForEachItemField(items.emplace_back(), FieldReader(item));
}

}  // namespace

Abilities HealthReport::abilities() const {
  using Read = Condition::Read;
  const Read failure = read == ReadOutcome::kUnknown ? Read::kUnknown : Read::kFailed;
  return Assess({.contact = contact,
                 .is_member = membership_state == MembershipState::kMember,
                 .is_starting = starting,
                 .is_stopping = stop != StopState::kNone,
                 .is_installing = installing,
                 .is_quarantined = quarantined,
                 .has_hanging_write = write_hangs,
                 .has_lost_files = file_error.has_value(),
                 .space = space,
                 .disk = disk,
                 .read = read == ReadOutcome::kServed ? Read::kServed : failure});
}

const char* ReadErrorText(ReadOutcome outcome) {
  switch (outcome) {
    case ReadOutcome::kServed:
    case ReadOutcome::kUnknown: break;
    case ReadOutcome::kLeaderUnknown: return "this node knows no leader";
    case ReadOutcome::kUnconfirmed: return "no leader confirms a linearizable read";
    case ReadOutcome::kBusy: return "too many reads are waiting";
    case ReadOutcome::kStopped: return "the node has stopped";
    case ReadOutcome::kTimedOut:
      return "a linearizable read did not complete within 750 ms: no quorum answers, or this node lags";
  }
  return "";
}

Json ToJson(const HealthReport& report) {
  Json json;
  ForEachField(report, FieldWriter(json));
  // These fields are omitted when they do not apply, because the cluster page and scripts test for their presence.
  if (report.membership_state == MembershipState::kMember) json.erase("waiting");
  if (report.stop == StopState::kNone) json.erase("stop");
  if (report.access_warnings.empty()) json.erase("access_warnings");
  if (report.access_settings.password_digests.empty()) json.erase("password_digests");
  if (!report.archive_url.empty()) ForEachArchiveField(report, FieldWriter(json["archive"]));
  return json;
}

HealthReport ReportOf(const node::MemberReport& member, const Json& json) {
  HealthReport report{.id = member.id.value(), .address = member.address, .runs_upstream = member.runs_upstream};
  if (!json.is_object()) {
    report.contact = Condition::Contact::kSilent;
    report.no_answer_reason = member.report ? "its report cannot be read" : member.report.error();
  }
  ForEachField(report, FieldReader(json));
  if (json.contains("archive")) ForEachArchiveField(report, FieldReader(json.at("archive")));
  return report;
}

std::vector<HealthReport> ReportsOf(const std::vector<node::MemberReport>& answers) {
  std::vector<HealthReport> reports;
  reports.reserve(answers.size());
  for (const node::MemberReport& answer : answers) reports.push_back(ReportOf(answer, ParseAnswer(answer)));
  return reports;
}

Json ParseAnswer(const node::MemberReport& member) {
  Json json = Json::parse(member.report.value_or(""), nullptr, false);
  return json.is_object() ? std::move(json) : Json();
}

}  // namespace metasrv::server
