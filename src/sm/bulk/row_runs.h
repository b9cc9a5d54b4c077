#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace metasrv::sm {

// Consecutive stored rows, from `first` to `last`, each of which stands for deletions.
struct RowRun {
  enum class Kind : std::uint8_t {
    kRecords,   // the record unless the sweep has deleted it, and then its link
    kExpiries,  // the record that the row of the expiry index names, and then its link
    kLinks,     // the target if it is bound to the link's owner, and then the link
  };
  static constexpr std::size_t kKinds = 3;

  Kind kind{};
  std::string first;
  std::string last;
};

// Packs runs into about twenty bytes each, because a cascade has a run for each owner. It stores only the end in which
// a row differs from the previous one of its kind.
class RunPacker {
 public:
  // Appends `run` to `packed`, which is empty or was filled by the previous calls.
  void Append(const RowRun& run, std::string& packed);

 private:
  std::array<std::string, RowRun::kKinds> previous_;
};

[[nodiscard]] std::vector<RowRun> UnpackRuns(std::string_view packed);

}  // namespace metasrv::sm
