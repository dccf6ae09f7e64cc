#include "sql/bind/comparison_traits.hpp"

#include <array>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::sql {

/// A table does not store the name of a program's collation.
ComparisonTraits ComparisonTraits::of(const Column& stored) {
  constexpr std::array names{"binary", "nocase", "rtrim", "decimal"};
  const bool has_name = stored.collation <= Collation::decimal;
  return {.affinity = stored.affinity,
          .has_affinity = true,
          .collation = has_name ? names.at(std::to_underlying(stored.collation)) : "ddb_collation_of_program",
          .is_exact = has_name};
}

Affinity affinity_of_type(std::string_view type) {
  const auto has = [name = to_lower(type)](std::string_view part) { return name.contains(part); };
  if (has("int")) return Affinity::integer;
  if (has("char") || has("clob") || has("text")) return Affinity::text;
  if (type.empty() || has("blob")) return Affinity::blob;
  return has("real") || has("floa") || has("doub") ? Affinity::real : Affinity::numeric;
}

std::string_view type_with(Affinity affinity) {
  constexpr std::array types{"BLOB", "TEXT", "NUMERIC", "INTEGER", "REAL"};
  return types.at(std::to_underlying(affinity));
}

}  // namespace ddb::sql
