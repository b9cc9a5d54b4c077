#pragma once

#include <string>
#include <vector>

#include "common/prng.h"

// Variants of a backup as other programs would write or save it, to test the import.
namespace metasrv::sim {

// Returns a backup with the same content as `lines`, but with other JSON formatting, repeated lines, or the line format
// of data version V003.
[[nodiscard]] std::vector<std::string> Respelled(const std::vector<std::string>& lines, Prng& prng);

// Joins `lines` into the text of a file, with a random line ending, end of file and encoding.
[[nodiscard]] std::string SavedText(const std::vector<std::string>& lines, Prng& prng);

// Input that `import` and `restore` must refuse.
struct BadInput {
  std::string text;
  std::string error_text;               // Must be part of the error message.
  std::string member = "1=new1:28004";  // The value of --initial-cluster.
};

[[nodiscard]] BadInput DrawBadInput(const std::vector<std::string>& lines, Prng& prng);

// Sets the seq in the values of a random number of the oldest expiry entries to 1, as earlier releases of upstream
// wrote them.
[[nodiscard]] std::vector<std::string> WithOldExpiries(std::vector<std::string> lines, Prng& prng);

}  // namespace metasrv::sim
