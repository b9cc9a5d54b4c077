#pragma once

#include <optional>
#include <string>
#include <string_view>

// Finds the setting that an unknown key of the configuration file was meant to be.
namespace metasrv::server {

// Returns where the key `name` belongs or how it is spelt, as the end of a sentence. Empty if it resembles no setting.
[[nodiscard]] std::string HintFor(std::string_view name);

// Returns the end of a sentence that corrects the key at the dotted `path`, if it was meant to guard the data (see
// Setting::guards_data). Returns nullopt for any other key.
[[nodiscard]] std::optional<std::string> CorrectionOfGuard(const std::string& path, bool is_in_unknown_table);

}  // namespace metasrv::server
