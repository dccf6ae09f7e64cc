// Reads a line of EXPLAIN QUERY PLAN, which is all that SQLite tells of a loop:
//
//   SCAN item VIRTUAL TABLE INDEX 3:item_name(name=?) rows=5
//
// What follows the colon is the path as sql/read/read_plan.cpp describes it.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ddb::sql {

/// Its texts are parts of the line.
struct PlanLoop {
  enum class Kind : uint8_t { whole_table, index, automatic_index, function, constant_row, subquery };

  static PlanLoop of(std::string_view line);

  Kind kind = Kind::subquery;
  std::string_view alias;
  std::string_view index;  // only of Kind::index
  std::string_view keys;   // "(name=?)"; empty: there are none
  std::optional<uint64_t> rows;
};

}  // namespace ddb::sql
