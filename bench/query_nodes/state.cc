#include "state.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "loadgen/workload.h"

namespace metasrv::loadgen {
namespace {

// The ids of the initial records start above every id that the server generates during a run.
constexpr std::uint64_t kFirstId = 1'000'000'000;
constexpr std::uint64_t kTablesPerDatabase = 1000;
constexpr std::uint64_t kFilesPerTable = 10;
constexpr std::uint64_t kTablesPerStep = 250;
// The fill writes one kind of record in each pass, because ascending keys load fastest. Passes 0 to 3 write the four
// records of each table.
constexpr std::uint64_t kMetadataPass = 1;
constexpr std::uint64_t kOwnersPass = 4;
constexpr std::uint64_t kFilesPass = 5;
constexpr std::uint64_t kPasses = 6;

Txn Settings() {
  Txn txn;
  for (std::uint64_t list = 1; list <= kSettingsLists; ++list) {
    for (std::uint64_t i = 0; i < list; ++i) {
      txn.puts.push_back({SettingsPrefix(list) + "setting_" + std::to_string(i), std::string(40, 's')});
    }
  }
  return txn;
}

void AddRecords(const Table& table, std::uint64_t pass, Prng& random, Txn& txn) {
  if (pass == kOwnersPass) {
    txn.puts.push_back(OwnerOf(table.id));
  } else if (pass == kFilesPass) {
    for (std::uint64_t i = 0; i < kFilesPerTable; ++i)
      txn.puts.push_back(NewCopiedFile(table.id, kCopiedFileTtl, random));
  } else {
    Txn records;
    AddTable(table, pass == kMetadataPass ? NewTableMetadata(random) : "", records);
    txn.puts.push_back(std::move(records.puts.at(pass)));
  }
}

}  // namespace

std::uint64_t State::DatabaseIndexOf(std::uint64_t table_index) const {
  const std::uint64_t in_first = tables_ * 15 / 100;
  return table_index < in_first ? 0 : 1 + (table_index - in_first) / kTablesPerDatabase;
}

Table State::TableAt(std::uint64_t index) const {
  return {kFirstId + DatabaseIndexOf(index), "t" + std::to_string(index), kFirstId + index};
}

DatabaseName State::DatabaseOf(std::uint64_t table_index) const {
  return {"tenant", "db" + std::to_string(DatabaseIndexOf(table_index))};
}

// The multiplication with a prime scatters the popular tables over the key space.
std::uint64_t State::DrawTable(Prng& random) const {
  constexpr std::uint64_t kPrime = 2'654'435'761;
  const double uniform = static_cast<double>(random.Next() >> 11U) * 0x1p-53;
  const auto rank = static_cast<std::uint64_t>(uniform * uniform * uniform * static_cast<double>(tables_));
  return rank * kPrime % tables_;
}

std::uint64_t State::StepsPerPass() const { return (tables_ + kTablesPerStep - 1) / kTablesPerStep; }

std::uint64_t State::FillSteps() const { return kPasses * StepsPerPass() + 1; }

Txn State::FillStep(std::uint64_t step) const {
  const std::uint64_t pass = step / StepsPerPass();
  if (pass == kPasses) return Settings();
  const std::uint64_t first = step % StepsPerPass() * kTablesPerStep;
  Prng random = Prng(step).Fork("fill");
  Txn txn;
  for (std::uint64_t index = first; index < std::min(first + kTablesPerStep, tables_); ++index) {
    const Table table = TableAt(index);
    const bool begins_database = index == 0 || DatabaseIndexOf(index) != DatabaseIndexOf(index - 1);
    if (pass == 0 && begins_database) AddDatabase(DatabaseOf(index), table.database_id, txn);
    AddRecords(table, pass, random, txn);
  }
  return txn;
}

std::string SettingsPrefix(std::uint64_t list) { return "__fd_settings/tenant" + std::to_string(list) + "/"; }

Txn::Put OwnerOf(std::uint64_t table_id) {
  const std::string id = std::to_string(table_id);
  return {kOwnersPrefix + ("table-by-id/" + id), "account_admin:default:" + id};
}

Txn::Put NewCopiedFile(std::uint64_t table_id, Duration ttl, Prng& random) {
  return {absl::StrCat("__fd_table_copied_files/", table_id, "/", random.Next(), ".csv"), RandomValue(40, random), ttl};
}

std::string NewTableMetadata(Prng& random) {
  const std::uint64_t percentile = random.Below(100);
  return RandomValue(percentile < 90 ? random.Between(400, 1000) : percentile < 99 ? 4000 : 64'000, random);
}

}  // namespace metasrv::loadgen
