// What PostgreSQL's rules say about types: of functions, casts, and values that have to become alike.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/type/types.hpp"

namespace ddb::pg {

/// nullopt: the table does not have this name.
template <class Meaning, size_t count>
std::optional<Meaning> look_up(const std::pair<std::string_view, Meaning> (&table)[count], std::string_view name) {
  for (const auto& [known, meaning] : table)
    if (known == name) return meaning;
  return std::nullopt;
}

struct NamedKind;

/// Of a value, wherever it comes from.
struct Kind {
  uint32_t type = oid::unknown;
  int32_t modifier = -1;
  bool nullable = true;
  bool exact = false;                                         // TY1
  std::string collation = {};                                 // of a text; empty: by its bytes
  uint64_t table = 0;                                         // whose column it is, as it stands there; zero: of none
  int16_t place = 0;                                          // among its columns, from 1
  bool is_copy = false;                                       // of a table's column, but without its affinity
  std::shared_ptr<const std::vector<NamedKind>> fields = {};  // of a record, or of those in an array
};

/// What a query or a table gives.
struct NamedKind {
  std::string name;
  Kind kind = {};
};

/// Of a column that is declared so.
Kind kind_of(std::string_view declared, bool nullable);
/// Of a function of SQLite's, by its name there, that always returns it, or NULL; unknown: another, or it depends.
uint32_t type_of_function(std::string_view name);
/// to_tsvector(), to_tsquery() and their like, which take a text and, before it, perhaps a configuration.
bool takes_search_config(std::string_view function);
/// Of CURRENT_DATE and its like, which are called without parentheses; unknown: it is none of them.
uint32_t type_of_word(std::string_view word);
/// That x::name has: integer is int4 there, whatever it is in a definition of SQLite's. unknown: there is none of this name.
uint32_t type_of_cast(std::string_view name);
/// Of name[]: integer[] has elements of int4.
const Type& array_type_named(std::string_view name);
/// Whether PostgreSQL has a type of this name, in lower case.
bool is_type(std::string_view name);
/// Whether INSERT and UPDATE make a value of one type from one of another (PostgreSQL 15, pg_cast: implicit and by assignment). Of what is
/// not known it is so.
bool is_assignable(uint32_t from, uint32_t to);
/// A column of `to` takes what a cast makes of `from`, though PostgreSQL has it written: texts, and truth values as SQLite's 0 and 1.
bool is_convertible(uint32_t from, uint32_t to);

/// By which values of the type are compared, where their texts would tell another order; empty: there is no need.
std::string collation_of(const Kind& kind);

/// What a text that is LIKE the pattern begins with; empty: anything.
std::string like_start(std::string_view pattern);
/// Behind all texts that begin so.
std::string behind(std::string start);

}  // namespace ddb::pg
