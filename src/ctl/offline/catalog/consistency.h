#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The rules by which the records of key_spaces.h agree in each catalog that Databend writes:
//
//   names         A name holds the id of an object that exists and is not dropped, and whose own record has that name.
//   ids           A table or database that is not dropped has its name, unless a later one has replaced it. A dropped
//                 or deleted one has no name.
//   id lists      The list of a name ends with the id that the name holds, and has no id of a deleted object.
//   owners        An ownership record belongs to an object that exists, and names a role that exists.
//   copied files  These and all other parts belong to an object that exists. So do the policies of a user.
//
// A grant may name what is gone, because Databend leaves it behind.
namespace metasrv::ctl {

// The records of Databend at one moment.
struct CatalogView {
  // Returns the value of a key, or null.
  std::function<const std::string*(const std::string& key)> find;
  // Returns whether an absent key is known to have been deleted. Older versions of Databend never wrote some records,
  // so their absence alone breaks no rule.
  std::function<bool(const std::string& key)> was_deleted;
};

// Returns a sentence for each rule that the change of `key` breaks in `after`, unless `before` breaks it too.
[[nodiscard]] std::vector<std::string> RulesBrokenBy(const std::string& key, const CatalogView& before,
                                                     const CatalogView& after);

// Returns the keys of the objects that a record belongs to or refers to, also by a grant.
[[nodiscard]] std::vector<std::string> NeededKeys(std::string_view key, std::string_view value);

// Returns whether the key only says which object has a name: it is a name, an id list, or the name of an id.
[[nodiscard]] bool IsNamingKey(std::string_view key);
// Returns the key of the id list for the name of a table or a database, and nullopt for any other key.
[[nodiscard]] std::optional<std::string> IdListKeyOf(std::string_view name_key);
// Returns `list` with `id`, the value of a name, at its end. Returns nullopt if it ends so, or a value is unreadable.
[[nodiscard]] std::optional<std::string> IdListEndingWith(std::string_view list, std::string_view id);

}  // namespace metasrv::ctl
