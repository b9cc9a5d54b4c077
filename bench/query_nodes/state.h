#pragma once

#include <cstdint>
#include <string>

#include "common/prng.h"
#include "loadgen/databend/catalog.h"

namespace metasrv::loadgen {

inline constexpr const char* kOwnersPrefix = "__fd_object_owners/tenant/";
inline constexpr std::uint64_t kSettingsLists = 50;  // the number of settings lists; list n (from 1) has n records
inline constexpr Duration kCopiedFileTtl = Duration::Seconds(std::int64_t{24} * 3600);

// Describes the records that exist before the first phase. Each table has four records, an owner and ten copied files.
// Database 0 has 15 % of the tables, and every other database has 1,000.
class State {
 public:
  // Requires: tables >= 100.
  explicit State(std::uint64_t tables) : tables_(tables) {}

  [[nodiscard]] std::uint64_t tables() const { return tables_; }
  [[nodiscard]] Table TableAt(std::uint64_t index) const;
  [[nodiscard]] DatabaseName DatabaseOf(std::uint64_t table_index) const;
  // Returns the index of a random table. The distribution is skewed: 1 % of the tables are drawn 22 % of the time.
  [[nodiscard]] std::uint64_t DrawTable(Prng& random) const;

  // The initial records are written in FillSteps() transactions, which may run in any order.
  [[nodiscard]] std::uint64_t FillSteps() const;
  [[nodiscard]] Txn FillStep(std::uint64_t step) const;

 private:
  [[nodiscard]] std::uint64_t StepsPerPass() const;
  [[nodiscard]] std::uint64_t DatabaseIndexOf(std::uint64_t table_index) const;

  std::uint64_t tables_;
};

[[nodiscard]] std::string SettingsPrefix(std::uint64_t list);
// Returns the record that names the owner of a table.
[[nodiscard]] Txn::Put OwnerOf(std::uint64_t table_id);
// Returns a record like those with which Databend remembers the files that COPY has loaded into a table.
[[nodiscard]] Txn::Put NewCopiedFile(std::uint64_t table_id, Duration ttl, Prng& random);
// Returns random table metadata. 90 % of the values have 0.4 to 1 KB, 9 % have 4 KB, and 1 % have 64 KB.
[[nodiscard]] std::string NewTableMetadata(Prng& random);

}  // namespace metasrv::loadgen
