// The names in PostgreSQL 15's pg_catalog that ddb lacks. They get 0A000, where other names get 42883 or 42704.
#pragma once

#include <string_view>

namespace ddb::pg::queries {

/// Also true for those that the binder knows only with some arguments, such as numeric().
bool is_missing_function(std::string_view name);
bool is_missing_type(std::string_view name);

}  // namespace ddb::pg::queries
