#pragma once

#include <string>
#include <vector>

#include "common/prng.h"

// A backup as other programs write and save it.
namespace metasrv::sim {

// The same content with other JSON spelling, with repeated lines, or in the lines of data version V003.
[[nodiscard]] std::vector<std::string> Respelled(const std::vector<std::string>& lines, Prng& prng);

// The same lines with a drawn line ending, end of file and encoding.
[[nodiscard]] std::string SavedText(const std::vector<std::string>& lines, Prng& prng);

// Input that `import` and `restore` must refuse.
struct BadInput {
  std::string text;
  std::string words;  // of the error
  std::string member = "1=new1:28004";
  bool is_importable = false;  // only `restore` refuses it
};

[[nodiscard]] BadInput DrawBadInput(const std::vector<std::string>& lines, Prng& prng);

// The oldest expiry entries, perhaps none, have the seq 1 in their values, as earlier releases of upstream wrote them.
[[nodiscard]] std::vector<std::string> WithOldExpiries(std::vector<std::string> lines, Prng& prng);

}  // namespace metasrv::sim
