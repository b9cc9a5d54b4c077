#pragma once

#include <map>
#include <string>
#include <string_view>

#include "io/real/s3/location.h"

namespace metasrv::io::s3 {

using Profiles = std::map<std::string, Profile>;

// Parses the INI dialect of the AWS tools. Keys above the first section, as from `aws configure export-credentials`,
// form the section "". A key that is nested below `s3 =` becomes "s3.KEY".
[[nodiscard]] Profiles ParseProfiles(std::string_view text);

// Returns the section [NAME] or [profile NAME], or null if there is none.
[[nodiscard]] const Profile* FindProfile(const Profiles& profiles, const std::string& name);

}  // namespace metasrv::io::s3
