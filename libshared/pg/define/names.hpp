// Names in definitions.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::pg {

inline bool is_named(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::any_of(names, [&](const std::string& one) { return sql::same_name(one, name); });
}

inline bool has_relation(const sql::Schema& schema, std::string_view name) {
  return schema.find_table(name) != nullptr || schema.find_object(name) != nullptr;
}

/// relation "t" does not exist
inline std::string is_missing(const std::string& kind, const std::string& name) {
  return kind + " \"" + name + "\" does not exist";
}
inline std::string exists_already(const std::string& kind, const std::string& name) {
  return kind + " \"" + name + "\" already exists";
}

/// `usual`, or that with the lowest number behind it for which `is_taken` is false, as PostgreSQL names what was given no name.
std::string free_name(const std::string& usual, const auto& is_taken) {
  std::string name = usual;
  for (int number = 1; is_taken(name); ++number) name = usual + std::to_string(number);
  return name;
}

/// What a foreign key does ON DELETE or ON UPDATE, by its letter in the grammar and in pg_constraint.
constexpr std::string_view action_words(char letter) {
  return letter == 'c'   ? "CASCADE"
         : letter == 'n' ? "SET NULL"
         : letter == 'd' ? "SET DEFAULT"
         : letter == 'r' ? "RESTRICT"
                         : "NO ACTION";
}

/// For a statement in PostgreSQL's dialect, whatever the search path is.
inline std::string qualified_name(const sql::Schema& schema, std::string_view stored) {
  return shown_place(place_of(schema, stored), true);
}

/// A stored CREATE INDEX with another name.
inline std::string with_index_name(std::string create, std::string_view name) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const sql::Token old = s.tokens[s.head.name.last - 1];
  return create.replace(old.offset, old.size, sql::quote_name(name));
}

}  // namespace ddb::pg
