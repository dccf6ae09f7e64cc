// What a stored expression holds besides SQLite's SQL: its source in PostgreSQL's dialect, and whether it depends on an order of labels.
//
//   CHECK (pg_lower(mail) = /* pg: lower($1) = $1 */ mail)
//   DEFAULT (pg_call('f()', '') /* default: f() */)
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/decoded.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

/// The expression with this source, in place of any that it has. `sql` has at least two tokens.
std::string with_source(std::string_view sql, std::string_view source);
/// nullopt: it has none.
std::optional<std::string> source_of_expression(std::string_view sql);

/// What follows DEFAULT, in parentheses. This form has no escapes, so each */ in `source` gets a space.
std::string default_with_source(std::string_view sql, std::string source);
/// Of a DEFAULT with its parentheses or without; nullopt: it has none.
std::optional<std::string> source_of_default(std::string_view sql);

/// Whether an expression, or a whole definition, is the translation of a source other than that of a DEFAULT.
bool is_translated(std::string_view sql);

/// A list of an enumeration's labels that holds all those up to some place in their order.
/// Without labels it has an empty text.
std::string ordered_labels(std::span<const std::string> labels);

/// Of all expressions of one definition together.
struct ExpressionUses {
  /// Built in, in lower case, each with the most arguments that it gets; also other words before a parenthesis.
  std::map<std::string, size_t> functions = {};
  std::set<std::string> collations = {};  // in lower case
  std::set<std::string> routines = {};    // the stored names of users' functions
  std::vector<std::string> sources = {};  // also of DEFAULTs
  bool is_translated = false;             // as above
  bool orders_labels = false;             // one has ordered_labels()
  /// The cache of pg/depend/mentions.hpp, whose layer has the grammar of the sources.
  Decoded<std::optional<std::set<std::string>>> mentions = {};

  /// `first`: the token at which the columns begin.
  static ExpressionUses decode(const ParsedStatement& create, size_t first);
};

}  // namespace ddb::sql
