// Built-in functions and operators by their names and argument types. function_table.cpp lists them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/tree/function_table.hpp"
#include "pg/query/tree/type_rules.hpp"

namespace ddb::pg::queries {

/// What a signature may say instead of a type.
namespace pseudo {
constexpr uint32_t shown = 1, in_json = 2, in_text = 3, value = 4, plain = 6, any = 2276, array = 2277, element = 2283,
                   range = 3831, multirange = 4537;
}  // namespace pseudo

struct Signature {
  std::string_view name;
  Role role = Role::scalar;
  std::vector<uint32_t> takes = {};
  size_t required = 0;    // of those
  bool variadic = false;  // the last one may be repeated
  /// One, without a name, unless it returns rows of several columns.
  std::vector<std::pair<std::string_view, uint32_t>> returns = {};
  std::string_view sql = {};  // its body, which ../rewrite/function_bodies.hpp parses
  bool is_implied = false;    // it is in implied_function_table()

  /// PostgreSQL has it, and ddb does not.
  bool is_refused() const { return sql == "refused"; }
  /// Returns the type of the argument at this place.
  uint32_t wanted_at(size_t place) const { return takes[std::min(place, takes.size() - 1)]; }
};

bool is_operator(std::string_view name);
/// True if a function of PostgreSQL's has this name, in the table or with rules of its own.
bool is_built_in(std::string_view name);

/// Sorted by name, otherwise in the table's order. Made once; any thread.
std::span<const Signature> signatures();
std::span<const Signature> signatures_of(std::string_view name);
std::span<const Signature> sqlite_signatures_of(std::string_view name);
std::span<const Signature> implied_signatures_of(std::string_view name);
/// Of a function behind an operator, such as int4pl. Its `sql` is that operator, and it tells no result.
std::span<const Signature> operator_signatures_of(std::string_view name);

/// With how many arguments lines call the SQL function of this name, where that is all their SQL; -1: with any number.
std::set<int> argument_counts(std::string_view sql_function);

}  // namespace ddb::pg::queries

namespace ddb::pg {

/// Of a function of SQLite's, by its name there, that always returns it, or NULL; unknown: another, or it depends.
uint32_t type_of_function(std::string_view name);
/// to_tsvector(), to_tsquery() and their like, which take a text and, before it, perhaps a configuration.
bool takes_search_config(std::string_view function);

}  // namespace ddb::pg
