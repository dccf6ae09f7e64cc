// Whether two CREATE TRIGGER statements do the same.
#pragma once

#include <string_view>

namespace ddb::sql {

/// Compares what follows their relations. Quotes do not count: SQLite adds them to the names that it renames, also if it renames them back.
bool have_same_steps(std::string_view one, std::string_view other);

}  // namespace ddb::sql
