// Prints a rewritten tree in SQLite's dialect. A bound node throws a Refusal (XX000). Any thread.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "codec/value.hpp"
#include "pg/query/tree/select.hpp"
#include "sql/tree/printed_statement.hpp"

namespace ddb::pg::queries {

/// Conditions for the nodes of Op::slot, by their numbers.
using Slots = std::map<int32_t, Value>;

struct Printed {
  std::string sql;
  size_t parameters = 0;                          // the highest number among them
  bool parameters_ascend = true;                  // they come once each, from ?1 on
  std::vector<std::string> table_functions = {};  // in any FROM
  sql::StatementPtr statement = {};               // `sql` with its tree, if print_with_tree() could make that
};

/// `is_view`: its columns get the names of Select::names().
Printed print(const Select& statement, const Slots& slots = {}, bool is_view = false);
/// Also gives the statement as sql/ would parse it. With text that has no nodes, such as that of Op::items, there is none.
Printed print_with_tree(const Select& statement, const Slots& slots);
/// Returns the statement with its tree. The parser makes that if the printer cannot.
sql::StatementPtr print_statement(const Select& statement, const Slots& slots = {});
std::string print(const Value& value);
/// In parentheses if it has an operator.
std::string print_operand(const Value& value);
/// Returns one node of Op::items in place of these values, which takes far less memory. Rows of VALUES are given as tuples.
Value printed_items(std::span<const Value> items);
/// In quotes where SQLite needs them.
std::string sql_name(std::string_view name);

/// A part of a WITH that runs in several statements, where rows take the place of its body.
struct PrintedPart {
  Common head = {};                 // without its query
  bool is_recursive = false;        // its WITH says so
  sql::PrintedStatement body = {};  // empty: it has run, and yields `rows`
  std::vector<std::vector<codec::Value>> rows = {};
  size_t columns = 0;  // of `rows`
};
/// Of the statement's part at this place.
PrintedPart print_part(const Select& statement, size_t place, const Slots& slots);
/// Returns a statement without a WITH of its own behind these parts.
sql::StatementPtr print_behind(std::span<const PrintedPart> parts, const sql::StatementPtr& statement);

}  // namespace ddb::pg::queries
