#include "ctl/tenant_filter.h"

#include <algorithm>
#include <array>
#include <utility>
#include <variant>

#include "common/terminal_text.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kNamedMax = 20;

std::string At(std::uint64_t line, std::string_view key) {
  return "line " + std::to_string(line) + ": " + std::string(key);
}

std::string_view MarkText(Mark mark) { return mark == Mark::kKeep ? "kept" : "dropped"; }

std::string Because(std::string_view cause) {
  return cause.empty() ? "by its own key" : "because of " + std::string(cause);
}

}  // namespace

std::expected<void, std::string> TenantFilter::Add(std::uint64_t number, std::string_view text) {
  if (text.empty()) return {};
  ++total_;
  auto line = parser_.Parse(text);
  if (!line) return std::unexpected(At(number, line.error().reason));
  if (line->tree == "header") {
    headers_.emplace_back(text);
    return {};
  }
  if (!line->tree.starts_with("state_machine/")) {
    ++log_lines_;
    const auto* const line_of_entry = std::get_if<backup::EntryLine>(&line->record);
    if (line_of_entry != nullptr && line_of_entry->entry.kind == EntryKind::kNormal) {
      last_command_ = line_of_entry->entry.id;
    }
    return {};
  }
  return AddState(number, *std::move(line));
}

std::expected<void, std::string> TenantFilter::AddState(std::uint64_t number, backup::Line line) {
  if (line.part == backup::Part::kLog) {
    return std::unexpected(At(number, line.variant + " belongs to the log and can not be in the tree " + line.tree));
  }
  if (auto* record = std::get_if<backup::KvLine>(&line.record)) {
    TenantRecord added{.line = number, .value = ReadTenantValue(record->key, record->record.data())};
    if (const auto expiries = lone_expiries_.extract(record->key)) added.expiry_lines = std::move(expiries.mapped());
    const auto [place, is_new] = records_.Add(std::move(record->key), std::move(added));
    if (!is_new && duplicate_.empty()) {
      duplicate_ = "duplicate key " + place->first + " in lines " + std::to_string(place->second.line) + " and " +
                   std::to_string(number);
    }
  } else if (const auto* expiry = std::get_if<backup::ExpireLine>(&line.record)) {
    TenantRecord* const record = records_.Find(expiry->value.key());
    (record != nullptr ? record->expiry_lines : lone_expiries_[expiry->value.key()]).push_back(number);
  } else {
    if (const auto* applied = std::get_if<backup::LastAppliedLine>(&line.record)) last_applied_ = applied->id;
    CountLine(number, Mark::kKeep);
  }
  return {};
}

void TenantFilter::CountLine(std::uint64_t line, Mark mark) {
  if (line >= keeps_.size()) keeps_.resize(line + 1);
  keeps_[line] = mark == Mark::kKeep;
  ++(mark == Mark::kKeep ? kept_ : dropped_);
}

void TenantFilter::Finish() {
  if (total_ == 0) problems_.emplace_back("no data found");
  if (!duplicate_.empty()) problems_.push_back(duplicate_);
  MarkByKeys();
  Spread();
  DropOrphans();
  Spread();
  JudgeRest();
  for (const auto& [key, record] : records_.all()) {
    if (record.mark == Mark::kNone) continue;
    CountLine(record.line, record.mark);
    for (const std::uint64_t line : record.expiry_lines) CountLine(line, record.mark);
  }
}

void TenantFilter::Set(Records::iterator record, Mark mark, std::string_view cause) {
  auto& [key, found] = *record;
  if (found.mark == mark) return;
  if (found.mark != Mark::kNone) {
    problems_.push_back(At(found.line, key) + " belongs to two tenants: it is " + std::string(MarkText(found.mark)) +
                        " " + Because(found.cause) + ", and " + std::string(MarkText(mark)) + " " + Because(cause));
    return;
  }
  found.mark = mark;
  found.cause = cause;
  marked_.push_back(record);
}

void TenantFilter::MarkByKeys() {
  bool is_known = false;
  for (auto at = records_.all().begin(); at != records_.all().end(); ++at) {
    const Mark mark = tenant_.Classify(at->first);
    if (mark != Mark::kNone) Set(at, mark, {});
    is_known = is_known || tenant_.Is(TenantSegmentOf(at->first));
  }
  if (!is_known) notes_.push_back("filter-tenant: tenant \"" + tenant_.name() + "\" has no key in the input");
}

void TenantFilter::Spread() {
  for (; !marked_.empty(); marked_.pop_front()) Follow(marked_.front());
}

void TenantFilter::Follow(Records::iterator record) {
  const auto& [key, found] = *record;
  if (!found.value.error.empty()) {
    const std::string what = At(found.line, key) + ": its value can not be read: " + found.value.error;
    if (found.mark == Mark::kKeep) return problems_.push_back(what);
    notes_.push_back("filter-tenant: " + what + "; it is dropped");
  }
  for (const Reference& reference : records_.ReferencesOf(key, found)) {
    const auto target = records_.all().find(reference.key);
    if (target != records_.all().end()) {
      Set(target, found.mark, key);
    } else if (found.mark == Mark::kKeep && reference.is_required) {
      const std::string what = "required key not found: " + reference.key + " (named by " + At(found.line, key) + ")";
      options_.missing == Missing::kFail ? problems_.push_back(what) : notes_.push_back("filter-tenant: " + what);
    }
  }
}

// All are found before the first one spreads, so that two that name each other are both told.
void TenantFilter::DropOrphans() {
  std::vector<Records::iterator> orphans;
  for (auto at = records_.all().begin(); at != records_.all().end(); ++at) {
    if (at->second.mark != Mark::kNone) continue;
    const std::string why = records_.WhyOrphan(at->first, at->second);
    if (why.empty()) continue;
    notes_.push_back("filter-tenant: drop snapshot orphan at " + At(at->second.line, at->first) + ": " + why);
    orphans.push_back(at);
  }
  for (const auto& orphan : orphans) Set(orphan, Mark::kDrop, {});
}

void TenantFilter::JudgeRest() {
  std::map<std::uint64_t, std::string> rest;
  for (auto& [key, record] : records_.all()) {
    if (record.mark != Mark::kNone) continue;
    rest[record.line] = key;
    for (const std::uint64_t line : record.expiry_lines) rest[line] = "expire:" + key;
    if (options_.unmarked != Unmarked::kFail)
      record.mark = options_.unmarked == Unmarked::kKeep ? Mark::kKeep : Mark::kDrop;
  }
  for (const auto& [key, lines] : lone_expiries_) {
    for (const std::uint64_t line : lines) {
      rest[line] = "expire:" + key;
      if (options_.unmarked != Unmarked::kFail) {
        CountLine(line, options_.unmarked == Unmarked::kKeep ? Mark::kKeep : Mark::kDrop);
      }
    }
  }
  if (rest.empty()) return;
  if (options_.unmarked != Unmarked::kFail) {
    const char* const what = options_.unmarked == Unmarked::kKeep ? "keep" : "drop";
    for (const auto& [line, key] : rest)
      notes_.push_back(std::string("filter-tenant: ") + what + " " + At(line, key) + ", which no tenant claims");
    return;
  }
  std::string problem = "did not mark all state machine entries: ";
  std::size_t named = 0;
  for (const auto& [line, key] : rest) {
    if (named == kNamedMax) break;
    problem += (named++ == 0 ? "" : "; ") + At(line, key);
  }
  if (rest.size() > named) problem += "; and " + std::to_string(rest.size() - named) + " more";
  problems_.push_back(problem);
}

std::string TenantFilter::Summary() const {
  const std::uint64_t of_state = total_ - headers_.size() - log_lines_;
  return "filter-tenant: total=" + std::to_string(total_) + ", header=" + std::to_string(headers_.size()) +
         ", raft_log_skipped=" + std::to_string(log_lines_) + ", state_machine=" + std::to_string(of_state) +
         ", kept=" + std::to_string(kept_) + ", dropped=" + std::to_string(dropped_);
}

void TenantFilter::PrintOverview(std::ostream& out) const {
  std::map<std::string, std::array<std::uint64_t, 3>> segments;
  std::map<std::string, std::uint64_t> tenants;
  for (const auto& [key, record] : records_.all()) {
    ++segments[std::string(key.substr(0, key.find('/')))][static_cast<std::size_t>(record.mark)];
    if (const std::string_view tenant = TenantSegmentOf(key); !tenant.empty()) ++tenants[std::string(tenant)];
  }
  for (const auto& [segment, counts] : segments) {
    out << OnOneLine(out, segment) << " kept=" << counts[1] << " dropped=" << counts[2] << " unmarked=" << counts[0]
        << "\n";
  }
  for (const auto& [tenant, count] : tenants) out << "tenant " << OnOneLine(out, tenant) << ": " << count << " keys\n";
}

}  // namespace metasrv::ctl
