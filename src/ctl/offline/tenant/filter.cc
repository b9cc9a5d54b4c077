#include "ctl/offline/tenant/filter.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>
#include <variant>

#include "common/escape.h"
#include "ctl/offline/terminal/archive_texts.h"
#include "sm/cascade_keys.h"

namespace metasrv::ctl {
namespace {

constexpr std::size_t kKeysListedMax = 20;

std::string At(std::uint64_t line, std::string_view key) {
  return "line " + std::to_string(line) + ": " + std::string(key);
}

std::string_view MarkText(Mark mark) { return mark == Mark::kKeep ? "kept" : "dropped"; }

std::string DescribeCause(std::string_view cause) {
  return cause.empty() ? "by its own key" : "because of " + std::string(cause);
}

std::string UnclaimedNote(Mark mark, std::uint64_t line, std::string_view key) {
  return std::string("filter-tenant: ") + (mark == Mark::kKeep ? "keep " : "drop ") + At(line, key) +
         ", which no tenant claims";
}

Mark MarkOf(Unmarked choice) {
  if (choice == Unmarked::kFail) return Mark::kNone;
  return choice == Unmarked::kKeep ? Mark::kKeep : Mark::kDrop;
}

using KeyCounts = std::array<std::uint64_t, 3>;  // the number of keys, indexed by Mark

KeyCounts DecodeCounts(std::string_view row) {
  KeyCounts counts{};
  for (std::size_t i = 0; i < row.size() / 8; ++i) counts.at(i) = BigEndianAt(row, 8 * i);
  return counts;
}

}  // namespace

std::expected<void, std::string> TenantFilter::Add(ParsedLine&& parsed) {
  auto& [number, line] = parsed;
  ++total_;
  if (!line) return std::unexpected(At(number, line.error().reason));
  if (line->tree == "header") {
    headers_.push_back(number);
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
    if (const auto known = records_.Find(record->key); !known) {
      records_.Add(record->key, number, record->record.data(), tenant_.DefaultMark(record->key, record->record));
      records_.AddIds(record->key, record->record.meta());
    } else if (duplicate_.empty()) {
      duplicate_ = "duplicate key " + record->key + " in lines " + std::to_string(known->line) + " and " +
                   std::to_string(number);
    }
  } else if (const auto* expiry = std::get_if<backup::ExpireLine>(&line.record)) {
    expiries_.Put(number, expiry->value.key());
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

void TenantFilter::ForEachRecord(const TenantRecords::Visitor& visit) const {
  records_.ForEach([&](std::string_view key, TenantRecord record) {
    on_step_();
    visit(key, std::move(record));
  });
}

void TenantFilter::Finish(std::function<void()> on_step) {
  on_step_ = std::move(on_step);
  if (total_ == 0) problems_.Append("no data found");
  if (!duplicate_.empty()) problems_.Append(duplicate_);
  MarkByKeys();
  PropagateMarks();
  DropOrphans();
  PropagateMarks();
  if (options_.unmarked == Unmarked::kFail) MarkByDefaults();
  CheckOwners();
  CountLines();
  ReportUnmarked();
  on_step_ = [] {};
}

void TenantFilter::Set(std::string_view key, TenantRecord record, Mark mark, std::string_view cause) {
  if (record.mark == mark) return;
  if (record.mark != Mark::kNone) {
    problems_.Append(At(record.line, key) + " belongs to two tenants: it is " + std::string(MarkText(record.mark)) +
                     " " + DescribeCause(record.cause) + ", and " + std::string(MarkText(mark)) + " " +
                     DescribeCause(cause));
    return;
  }
  record.mark = mark;
  record.default_mark = Mark::kNone;
  record.cause = cause;
  records_.Update(key, record);
  if (TenantRecords::MayReferToOthers(key)) marked_.Append(std::string(key));
}

void TenantFilter::MarkByKeys() {
  bool is_known = false;
  ForEachRecord([&](std::string_view key, TenantRecord record) {
    const auto parsed = DatabendKey::Parse(key);
    if (!parsed) return;
    if (parsed->tenant) (tenant_.Is(*parsed->tenant) ? is_known : has_other_tenants_) = true;
    if (const Mark mark = tenant_.Classify(*parsed); mark != Mark::kNone) Set(key, std::move(record), mark, {});
  });
  if (!is_known) notes_.Append("filter-tenant: tenant \"" + tenant_.name() + "\" has no key in the input");
}

// Passes the mark of each queued record on to the records that it refers to, until the queue is empty.
void TenantFilter::PropagateMarks() {
  for (; followed_ < marked_.size() && !table_.failure(); ++followed_) {
    on_step_();
    const std::string key = marked_.At(followed_);
    if (const auto record = records_.Find(key)) MarkReferencedRecords(key, *record);
  }
}

void TenantFilter::MarkReferencedRecords(const std::string& key, const TenantRecord& record) {
  const DatabendKey parsed = DatabendKey::Parse(key).value();
  auto references = TenantRecords::ReferencesOf(parsed, record);
  if (!references) {
    const std::string what = At(record.line, key) + ": its value can not be read: " + references.error();
    if (record.mark == Mark::kKeep) return problems_.Append(what);
    return notes_.Append("filter-tenant: " + what + "; it is dropped");
  }
  // A table is named by its name, its id list, its owner and each grant. Only the first of them visits its keys.
  std::erase_if(references->objects, [&](const ObjectRef& object) {
    if (!object.is_id || (object.kind != kTableKind && object.kind != kDatabaseKind)) return false;
    std::string row = RowOf(SpillKeySpace::kFollowed, object.kind) + "/" + object.segment + "/";
    row += MarkText(record.mark);
    if (table_.Get(row)) return true;
    table_.Put(std::move(row), "");
    return false;
  });
  records_.ForEachKey(*references, parsed.tenant.value_or(""), [&](const std::string& named, bool is_required) {
    if (auto target = records_.Find(named)) {
      Set(named, *std::move(target), record.mark, key);
    } else if (record.mark == Mark::kKeep && is_required) {
      const std::string what = "required key not found: " + named + " (named by " + At(record.line, key) + ")";
      if (options_.missing == Missing::kFail) {
        problems_.Append(what);
      } else {
        notes_.Append("filter-tenant: " + what);
      }
    }
  });
}

// All orphans are found before their marks propagate, so that two orphans that refer to each other are both reported.
void TenantFilter::DropOrphans() {
  ForEachRecord([this](std::string_view key, TenantRecord record) {
    const std::string why = record.mark == Mark::kNone ? records_.WhyOrphan(key, record) : "";
    if (why.empty()) return;
    notes_.Append("filter-tenant: drop snapshot orphan at " + At(record.line, key) + ": " + why);
    Set(key, std::move(record), Mark::kDrop, {});
  });
}

void TenantFilter::MarkByDefaults() {
  ForEachRecord([this](std::string_view key, TenantRecord record) {
    if (record.mark != Mark::kNone || record.default_mark == Mark::kNone) return;
    if (record.default_mark == Mark::kKeepIfAlone && has_other_tenants_) return;
    record.mark = record.default_mark == Mark::kDrop ? Mark::kDrop : Mark::kKeep;
    records_.Update(key, record);
    notes_.Append(UnclaimedNote(record.mark, record.line, key));
  });
}

Mark TenantFilter::FinalMarkOf(const TenantRecord& record) const {
  return record.mark == Mark::kNone ? MarkOf(options_.unmarked) : record.mark;
}

// A link is not reported as unclaimed, because its target is.
void TenantFilter::MarkLink(std::string_view key, std::string_view target, TenantRecord& link) {
  const auto record = sm::IsReservedKey(target) ? std::nullopt : records_.Find(target);
  if (!record) notes_.Append("filter-tenant: drop snapshot orphan at " + At(link.line, key) + ": its target is gone");
  link.mark = record ? FinalMarkOf(*record) : Mark::kDrop;
  records_.Update(key, link);
}

// Without its owner, a kept target would never be deleted.
void TenantFilter::CheckOwners() {
  records_.ForEachBinding([this](std::string_view target_key, const std::string& owner_key) {
    on_step_();
    const TenantRecord target = records_.Find(target_key).value_or(TenantRecord());
    const TenantRecord owner = records_.Find(owner_key).value_or(TenantRecord());
    if (FinalMarkOf(target) != Mark::kKeep || FinalMarkOf(owner) != Mark::kDrop) return;
    const auto cause_of = [](const TenantRecord& record) {
      const bool is_unclaimed = record.mark == Mark::kNone || record.default_mark != Mark::kNone;
      return is_unclaimed ? "as a record that no tenant claims (see --unmarked)" : DescribeCause(record.cause);
    };
    problems_.Append(At(target.line, target_key) + " is in conflict with its owner: it is kept " + cause_of(target) +
                     ", and the owner at " + At(owner.line, owner_key) + " is dropped " + cause_of(owner));
  });
}

void TenantFilter::CountLines() {
  const Mark unclaimed_mark = MarkOf(options_.unmarked);
  const auto count = [&](std::uint64_t line, Mark mark, std::string_view kind, std::string_view key) {
    if (mark == Mark::kNone) unmarked_.Put(line, std::string(kind).append(key));
    if (mark != Mark::kNone || unclaimed_mark != Mark::kNone)
      CountLine(line, mark == Mark::kNone ? unclaimed_mark : mark);
  };
  ForEachRecord([&](std::string_view key, TenantRecord record) {
    const auto link = sm::ParseLinkKey(key);
    if (link) MarkLink(key, link->target, record);
    if (!link || record.mark != Mark::kNone) count(record.line, record.mark, "", key);
  });
  expiries_.ForEach([&](std::uint64_t line, std::string_view key) {
    count(line, records_.Find(key).value_or(TenantRecord()).mark, "expire:", key);
  });
}

void TenantFilter::ReportUnmarked() {
  if (unmarked_.size() == 0) return;
  if (options_.unmarked != Unmarked::kFail) {
    return unmarked_.ForEach([&](std::uint64_t line, std::string_view key) {
      notes_.Append(UnclaimedNote(MarkOf(options_.unmarked), line, key));
    });
  }
  std::string problem = "did not mark all state machine entries: ";
  std::size_t named = 0;
  unmarked_.ForEach([&](std::uint64_t line, std::string_view key) {
    if (named < kKeysListedMax) problem += (named++ == 0 ? "" : "; ") + At(line, key);
  });
  if (unmarked_.size() > named) problem += "; and " + std::to_string(unmarked_.size() - named) + " more";
  problems_.Append(problem + ". No tenant claims them: choose with --unmarked drop or --unmarked keep");
}

std::string TenantFilter::Summary(std::uint64_t log_lines) const {
  const std::uint64_t state_lines = total_ - headers_.size() - log_lines_;
  return "filter-tenant: total=" + std::to_string(headers_.size() + log_lines + state_lines) +
         ", header=" + std::to_string(headers_.size()) + ", raft_log_skipped=" + std::to_string(log_lines) +
         ", state_machine=" + std::to_string(state_lines) + ", kept=" + std::to_string(kept_) +
         ", dropped=" + std::to_string(dropped_);
}

void TenantFilter::PrintOverview(std::ostream& out, bool json) {
  const auto count = [this](const std::string& row, Mark mark) {
    KeyCounts counts = DecodeCounts(table_.Get(row).value_or(""));
    ++counts[static_cast<std::size_t>(mark)];
    std::string value;
    for (const std::uint64_t one : counts) AppendBigEndian(value, one);
    table_.Put(row, std::move(value));
  };
  ForEachRecord([&](std::string_view key, const TenantRecord& record) {
    count(RowOf(SpillKeySpace::kSegments, key.substr(0, key.find('/'))), FinalMarkOf(record));
    if (const auto tenant = DatabendKey::Parse(key).value_or(DatabendKey()).tenant)
      count(RowOf(SpillKeySpace::kTenants, *tenant), Mark::kNone);
  });
  table_.ForEach(RowOf(SpillKeySpace::kSegments), [&](std::string_view segment, std::string_view row) {
    const KeyCounts counts = DecodeCounts(row);
    if (json) {
      out << JsonLine({{"segment", segment}, {"kept", counts[1]}, {"dropped", counts[2]}, {"unmarked", counts[0]}});
    } else {
      out << Printable(segment) << " kept=" << counts[1] << " dropped=" << counts[2] << " unmarked=" << counts[0]
          << "\n";
    }
  });
  table_.ForEach(RowOf(SpillKeySpace::kTenants), [&](std::string_view tenant, std::string_view row) {
    const std::uint64_t keys = DecodeCounts(row)[0];
    out << (json ? JsonLine({{"tenant", tenant}, {"keys", keys}})
                 : "tenant " + Printable(tenant) + ": " + std::to_string(keys) + " keys\n");
  });
}

}  // namespace metasrv::ctl
