#pragma once

#include <cstddef>
#include <utility>

#include "stores/knobs.h"

namespace metasrv::test {

// While this lives, a bulk write keeps only one small row in memory, so that a test reaches its files with a few rows.
class SmallBulkTable {
 public:
  SmallBulkTable() : usual_(std::exchange(stores::knobs.bulk_table_bytes_max, 100)) {}
  ~SmallBulkTable() { stores::knobs.bulk_table_bytes_max = usual_; }
  SmallBulkTable(const SmallBulkTable&) = delete;
  SmallBulkTable& operator=(const SmallBulkTable&) = delete;

 private:
  const std::size_t usual_;
};

}  // namespace metasrv::test
