// Moves the settings of a database (session_defaults.hpp), which are stored by its name, in the write that gives it that name.
#pragma once

#include <string>
#include <vector>

#include "sql/catalog/session_defaults.hpp"

namespace ddb::sql {

// Both add to another write of the cluster's metadata, which then fails if the settings change first. Errors: as read_defaults().

/// The settings of `name`, also those of roles in it, become the only ones of `new_name`.
Result<void> add_renamed_defaults(env::Meta& meta, const std::string& name, const std::string& new_name, AlsoInMeta& write);

/// Gives database `name` the `saved` settings that it has no value for. Those of a role go to the one of `roles` with its name.
Result<void> add_restored_defaults(env::Meta& meta, const std::vector<SessionDefaults>& saved, const std::string& name,
                                   const Access& roles, AlsoInMeta& write);

}  // namespace ddb::sql
