#include "sm/bulk/row_runs.h"

#include <algorithm>
#include <utility>

#include "common/check.h"
#include "sm/message_fields.h"
#include "sm/message_writer.h"

namespace metasrv::sm {
namespace {

// A row takes two fields: the length that it shares with the previous row, and the rest in the field of its kind.
constexpr int kSharedField = 1;
constexpr int kFirstKindField = 2;

}  // namespace

void RunPacker::Append(const RowRun& run, std::string& packed) {
  if (packed.empty()) previous_ = {};
  std::string& previous = previous_.at(std::to_underlying(run.kind));
  for (const std::string_view row : {std::string_view(run.first), std::string_view(run.last)}) {
    const auto shared = static_cast<std::size_t>(std::ranges::mismatch(row, previous).in1 - row.begin());
    wire::Append(packed, wire::Varint{kSharedField, shared},
                 wire::Bytes{kFirstKindField + std::to_underlying(run.kind), row.substr(shared)});
    previous = row;
  }
}

std::vector<RowRun> UnpackRuns(std::string_view packed) {
  std::vector<RowRun> runs;
  std::array<std::string, RowRun::kKinds> previous;
  std::size_t shared = 0;
  bool is_last = true;
  CHECK(VisitStoredFields(packed, [&](int field, std::uint64_t number, std::string_view rest) {
    if (field == kSharedField) {
      shared = number;
      return;
    }
    const auto kind = static_cast<RowRun::Kind>(field - kFirstKindField);
    std::string& row = previous.at(std::to_underlying(kind));
    row.replace(shared, std::string::npos, rest);
    is_last = !is_last;
    if (is_last) {
      runs.back().last = row;
    } else {
      runs.push_back({kind, row, {}});
    }
  }));
  return runs;
}

}  // namespace metasrv::sm
