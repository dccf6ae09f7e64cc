// Recognizes the view that stands in for a module's table; see read/virtual_table.hpp.
#pragma once

#include <optional>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The offset in its text of the WHERE that fails its readers, behind its columns. nullopt: it is no stand-in.
inline std::optional<size_t> stand_in_condition(const View& view) {
  const size_t at = view.sql.ends_with("')") ? view.sql.find(" WHERE raise_error('virtual table ") : std::string::npos;
  return at != std::string::npos ? std::optional{at} : std::nullopt;
}

}  // namespace ddb::sql
