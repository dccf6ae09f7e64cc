// PostgreSQL's ranges, as far as every connection needs them to keep an exclusion constraint (constraint/exclusion.hpp). They are texts, such as
// [1,5) and empty.
//
//   range_of(type, lower, upper, '[)')    the range between two values; NULL stands for no end
//   ranges_relate(type, a, operator, b)   whether they overlap (&&), are adjacent (-|-), equal (=) or not (<>); NULL if one is NULL
//
// The ends of int4range, int8range and daterange are counted, those of numrange are decimal numbers, and those of other types are compared
// as texts. Both functions fail for what is no range of the type.
#pragma once

#include <optional>
#include <string>
#include <string_view>

struct sqlite3;

namespace ddb::sql {

/// Without their quotes; nullopt: there is no such end.
struct RangeEnds {
  std::optional<std::string> lower, upper;
};
/// Of a range that is not empty. A malformed one has none.
RangeEnds written_ends(std::string_view range);

void add_range_functions(sqlite3* db);

}  // namespace ddb::sql
