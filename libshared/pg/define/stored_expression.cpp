// What a schema stores for an expression. It computes what the same words compute in a query, on every connection (../query/portable.hpp).
#include "pg/define/stored_expression.hpp"

#include <fmt/format.h>

#include <vector>

#include "pg/define/expression_words.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/query/portable.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_features.hpp"

namespace ddb::pg::define {

namespace {

using queries::Stored;

/// to_tsvector('text') asks the session for a configuration.
void check_search_config(const Node& node) {
  const std::string_view function = node["funcname"].back().text();
  if (takes_search_config(function) && node["args"].size() == 1)
    stop("42P17", "functions in a definition must be marked IMMUTABLE",
         fmt::format("name the configuration: {}('english', ...)", function));
  for (const Node& child : node) check_search_config(child);
}

std::vector<std::string> telling_tokens(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::vector<std::string> out;
  std::vector<bool> idle(s.tokens.size());
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.is(i, "CAST") && s.is(i + 3, "AS") && s.symbol(i + 5, ")")) {
      const bool of_number = s.tokens[i + 2].kind == sql::TokenKind::integer || s.tokens[i + 2].kind == sql::TokenKind::real;
      idle[i] = idle[i + 3] = idle[i + 4] = s.is(i + 4, of_number ? "numeric" : "text");
    }
    if (idle[i] || s.symbol(i, "(") || s.symbol(i, ")")) continue;
    out.push_back(s.is_identifier(i) ? sql::to_lower(s.name(i)) : std::string{s.at(i)});
  }
  return out;
}

/// Asks a connection that belongs to no client.
Result<void> try_out(const std::string& sql, const sql::Table& table, Stored stored) {
  std::string columns;
  for (const sql::Column* const column : named_columns(sql, table)) columns += sql::quote_name(column->name) + ", ";
  return sql::PrivateDb{}.run(fmt::format(R"(CREATE TABLE t ({}"$a", "$b" {} ({})); EXPLAIN INSERT INTO t DEFAULT VALUES)",
                                          columns, stored == Stored::immutably ? "AS" : "CHECK", sql));
}

class StoredWriter {
 public:
  StoredWriter(const Expression& value, sql::Table table, Stored stored, const sql::Column* column)
      : value_{value}, table_{std::move(table)}, stored_{stored}, column_{column}, temporary_{table_.id >= temporary_ids} {
    table_.id = 0;  // so that the SQL does not depend on the indexes that it has today
  }

  queries::Value write() const {
    check_search_config(value_.node);
    auto exact = attempt(value_, stored_), loose = attempt(value_, Stored::loosely);
    const std::string function = loose ? queries::session_function(loose->sql) : "";
    if (exact && loose && function.empty() && is_same_sql(exact->sql, loose->sql)) return loose->kind = exact->kind, *loose;
    const Result<void> usable = exact ? try_out(exact->sql, table_, stored_) : Result<void>{};
    if (exact && usable) return exact->sql = with_words(exact->sql, words(*exact, loose), table_), *exact;
    if (loose && !exact && exact.error().sqlstate == "42P17")  // its SQL may be no expression of PostgreSQL's
      loose->sql = with_words(loose->sql, value_.stored_words(), table_);
    if (loose && (function.empty() || temporary_)) return *loose;
    if (!exact && (loose || exact.error().sqlstate == "42P17")) stop(exact.error());
    if (!loose) stop(loose.error());
    if (usable.error().message.starts_with("non-deterministic"))
      stop("42P17", "functions in a definition must be marked IMMUTABLE");
    stop("0A000", "a cast, an operator or a function of this definition is not supported there: " + function,
         "a CHECK, an index or a generated column cannot depend on the session, on other rows, or on a type that CREATE "
         "TYPE has made");
  }

 private:
  SqlResult<queries::Value> attempt(const Expression& value, Stored stored) const {
    return caught([&] { return value.value(table_, stored, stored == Stored::loosely ? nullptr : column_); });
  }

  /// The catalogs show those of the loose translation as PostgreSQL would, so these are kept if they mean the same.
  std::string words(const queries::Value& exact, const SqlResult<queries::Value>& loose) const {
    if (loose) {
      const std::string plain = without_comments(in_postgres_words(loose->sql));
      const Parsed again{"SELECT " + plain, value_.text};
      const auto same = again ? attempt(sole_expression(again), stored_) : std::unexpected(again.error());
      if (same && same->sql == exact.sql && !plain.contains("pg_")) return plain;
    }
    return value_.stored_words();
  }

  const Expression& value_;
  sql::Table table_;
  const Stored stored_;
  const sql::Column* const column_;
  const bool temporary_;  // only its session evaluates it
};

}  // namespace

std::string stored_condition(const Expression& condition, const sql::Table& table) {
  return StoredWriter{condition, table, Stored::exactly, nullptr}.write().sql;
}

std::string stored_immutable(const Expression& value, const sql::Table& table, const sql::Column* generated) {
  return StoredWriter{value, table, Stored::immutably, generated}.write().sql;
}

queries::Value stored_key(const Expression& key, const sql::Table& table) {
  queries::Value out = StoredWriter{key, table, Stored::immutably, nullptr}.write();
  return out.kind.exact && kept_words(out.sql, table) ? queries::ordered(std::move(out)) : out;
}

bool is_same_sql(std::string_view a, std::string_view b) { return telling_tokens(a) == telling_tokens(b); }

bool needs_no_session(std::string_view exact, std::string_view loose) {
  const sql::ParsedStatement s = sql::parse_statement(exact);
  const sql::PrivateDb db;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const bool collates = s.is(i - 1, "COLLATE");
    if (!s.is_identifier(i) || (!collates && !s.symbol(i + 1, "(")) || loose.contains(s.at(i))) continue;
    const auto known =
        sql::Query::prepare(db.get(), fmt::format(fmt::runtime(collates ? "SELECT '' < '' COLLATE {}" : "SELECT {}()"), s.at(i)));
    if (!known && known.error().message.starts_with("no such ")) return false;
  }
  return true;
}

std::optional<std::string> constant_value(const std::string& sql) {
  sql::PrivateDb db;
  if (!db.run(fmt::format("CREATE TABLE t (a, b AS ({}) STORED); INSERT INTO t DEFAULT VALUES",
                          sql::with_postgres_calls_qualified(sql))))
    return std::nullopt;
  const auto select = sql::Query::prepare(db.get(), "SELECT quote(b) FROM t");
  return select && select->next().value_or(false) ? std::optional{select->text(0)} : std::nullopt;
}

std::string without_comments(std::string_view expression) {
  std::string out;
  size_t behind = 0;
  for (const Token& token : scan(expression)) {
    if (token.offset > behind && token.size > 0) out += ' ';
    out += expression.substr(token.offset, token.size);
    behind = token.end();
  }
  return out;
}

std::string Expression::stored_words() const {
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select} + without_comments(text.words(part));
  auto names = text.reading().path ? qualified_names(query, text.schema(), *text.reading().path) : std::nullopt;
  return (names ? shown_definition(names->apply()) : query).substr(select.size());
}

}  // namespace ddb::pg::define
