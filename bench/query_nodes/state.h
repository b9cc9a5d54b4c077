#pragma once

#include <cstdint>
#include <string>

#include "bench/catalog/catalog.h"
#include "common/prng.h"

namespace metasrv::bench {

inline constexpr const char* kOwnersPrefix = "__fd_object_owners/tenant/";
inline constexpr std::uint64_t kSettingsLists = 50;  // list n (from 1) has n records
inline constexpr Duration kCopiedFileTtl = Duration::Seconds(std::int64_t{24} * 3600);

// The records that exist before the first phase. Each table has four records, an owner and ten copied files. Database 0
// has 15 % of the tables, every other one has 1,000.
class State {
 public:
  // Requires: tables >= 100.
  explicit State(std::uint64_t tables) : tables_(tables) {}

  [[nodiscard]] std::uint64_t tables() const { return tables_; }
  [[nodiscard]] Table TableAt(std::uint64_t index) const;
  [[nodiscard]] DatabaseName DatabaseOf(std::uint64_t table_index) const;
  // The index of a table, with a skew: 1 % of the tables are drawn 22 % of the time.
  [[nodiscard]] std::uint64_t DrawTable(Prng& random) const;

  // The state is written in so many transactions, in any order.
  [[nodiscard]] std::uint64_t FillSteps() const;
  [[nodiscard]] Txn FillStep(std::uint64_t step) const;

 private:
  [[nodiscard]] std::uint64_t StepsPerPass() const;
  [[nodiscard]] std::uint64_t DatabaseIndexOf(std::uint64_t table_index) const;

  std::uint64_t tables_;
};

[[nodiscard]] std::string SettingsPrefix(std::uint64_t list);
[[nodiscard]] Txn::Put OwnerOf(std::uint64_t table_id);
[[nodiscard]] Txn::Put NewCopiedFile(std::uint64_t table_id, Duration ttl, Prng& random);
// 90 % have 0.4 to 1 KB, 9 % have 4 KB, 1 % have 64 KB.
[[nodiscard]] std::string NewTableMetadata(Prng& random);

}  // namespace metasrv::bench
