// What a schema stores for an expression. It computes what the same words compute in a query, on every connection (../query/rewrite/portable.hpp).
#include "pg/define/stored_expression.hpp"

#include <fmt/format.h>

#include <vector>

#include "base/cause.hpp"
#include "pg/define/columns.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/parse/folding.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/built_in_routines.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/row/query.hpp"
#include "sql/write/routines.hpp"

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

bool casts_to_domain(const Text& text, const Node& node) {
  return (node.is("TypeCast") && domain_of(text, node["typeName"])) ||
         std::ranges::any_of(node, [&](const Node& child) { return casts_to_domain(text, child); });
}

/// Appends the words of a syntax tree with brackets around each node, but without parentheses and casts that change nothing.
void add_outline(const sql::ParsedStatement& s, const sql::SyntaxNode& given, std::string& out) {
  const sql::SyntaxNode& node = given.unwrapped();
  if (node.is(sql::NodeKind::cast) && node[0].children.empty()) {
    const sql::TokenKind operand = s.tokens[node[0].span.first].kind;
    const bool of_number = operand == sql::TokenKind::integer || operand == sql::TokenKind::real;
    if (s.is(node.span.last - 2, of_number ? "numeric" : "text")) return add_outline(s, node[0], out);
  }
  out += '[';
  const auto column = [&](const sql::SyntaxNode& one) {
    return sql::to_lower(s.name(qualifier_of(one)) + sql::quote_name(s.name(one.token)));
  };
  size_t done = node.span.first;
  for (const sql::SyntaxNode* const child : node.children) {
    out += sql::normal_spelling(s, {done, child->span.first}, column);
    add_outline(s, *child, out);
    done = child->span.last;
  }
  out += sql::normal_spelling(s, {done, node.span.last}, column);
  out += ']';
}

std::string outline_of(std::string_view expression) {
  std::string query = fmt::format("SELECT {}", expression), out;
  const sql::ParsedStatement s = sql::parse_statement(query);
  if (s.tree().root() == nullptr) return query;
  add_outline(s, *s.tree().root(), out);
  return out;
}

/// Asks a connection that belongs to no client.
Result<void> try_out(const std::string& sql, const sql::Table& table, Stored stored) {
  std::string columns;
  for (const sql::Column* const column : named_columns(sql, table)) columns += sql::quote_name(column->name) + ", ";
  return sql::PrivateDb{}.run(fmt::format(R"(CREATE TABLE t ({}"$a", "$b" {} ({})); EXPLAIN INSERT INTO t DEFAULT VALUES)",
                                          columns, stored == Stored::immutably ? "AS" : "CHECK", sql));
}

/// A rewritten tree, and what the schema holds for it.
struct StoredForm {
  queries::Value tree;
  std::string sql;
};

/// An expression has PostgreSQL's meaning. Its source is stored too, unless it means the same in SQLite's dialect; and it has only that
/// meaning if PostgreSQL would refuse it.
class StoredWriter {
 public:
  StoredWriter(const Expression& value, sql::Table table, Stored stored, queries::Site site)
      : value_{value}, table_{std::move(table)}, stored_{stored}, site_{std::move(site)}, temporary_{table_.id >= temporary_ids} {
    table_.id = 0;  // so that the SQL does not depend on the indexes that it has today
  }

  StoredForm write() const {
    check_search_config(value_.node);
    if (has_subquery(value_.node)) stop("0A000", "cannot use subquery in a CHECK, an index or a generated column");
    const auto exact = attempt(value_, stored_), loose = attempt(value_, Stored::loosely);
    const std::string function = loose ? postgres_function_in(*loose) : "";
    if (exact && loose && function.empty() && !names_domain_ && !exact->has(queries::Trait::write) &&
        computes_the_same(*exact, *loose))
      return {with_kind(*loose, exact->kind), print(*loose)};
    const Result<void> usable = exact ? try_out(print(*exact), table_, stored_) : Result<void>{};
    if (exact && usable) return with_source(*exact, words(*exact, loose));
    if (exact && stored_ == Stored::exactly && !temporary_)
      if (const queries::Value routed = with_session_calls(*exact); try_out(print(routed), table_, stored_))
        return with_source(routed, value_.stored_words());
    const bool is_mutable = !exact && exact.error().sqlstate == "42P17";  // then its SQL may be no expression of PostgreSQL's
    if (is_mutable && value_.text.reading().strict) stop(exact.error());
    if (loose && (function.empty() || temporary_))
      return is_mutable ? with_source(*loose, value_.stored_words()) : StoredForm{*loose, print(*loose)};
    if (!exact && (loose || is_mutable)) stop(exact.error());
    if (!loose) stop(loose.error());
    if (usable.error().cause == Cause::not_deterministic) stop("42P17", "functions in a definition must be marked IMMUTABLE");
    stop("0A000", "a cast, an operator or a function of this definition is not supported there: " + function,
         "no such expression can read other rows, and only a CHECK can depend on the session");
  }

 private:
  SqlResult<queries::Value> attempt(const Expression& value, Stored stored) const {
    return caught(
        [&] { return value.translated(table_, stored, stored == Stored::loosely ? queries::Site{} : site_).rewritten; });
  }

  StoredForm with_source(const queries::Value& tree, const std::string& source) const {
    return {tree, with_words(print(tree), source, table_)};
  }

  /// The catalogs show those of the loose translation as PostgreSQL would, so these are kept if they mean the same.
  std::string words(const queries::Value& exact, const SqlResult<queries::Value>& loose) const {
    const auto is_internal = [](const queries::Value& one) { return one.name.starts_with("pg_"); };
    if (loose && !names_domain_ && !any_node(*loose, is_internal)) {
      std::string plain = with_single_spaces(in_postgres_words(print(*loose)));
      const Parsed again{"SELECT " + plain, value_.text};
      const auto meant = again ? attempt(sole_expression(again), stored_) : std::unexpected(again.error());
      if (meant && same(*meant, exact)) return plain;
    }
    return value_.stored_words();
  }

  const Expression& value_;
  sql::Table table_;
  const Stored stored_;
  const queries::Site site_;
  const bool temporary_;                                                 // only its session evaluates it
  const bool names_domain_ = casts_to_domain(value_.text, value_.node);  // which may get constraints later
};

}  // namespace

std::string stored_condition(const Expression& condition, const sql::Table& table) {
  return StoredWriter{condition, table, Stored::exactly, {.is_condition = true}}.write().sql;
}

std::string stored_immutable(const Expression& value, const sql::Table& table, const sql::Column* generated) {
  return StoredWriter{value, table, Stored::immutably, {.column = generated, .is_condition = generated == nullptr}}.write().sql;
}

StoredKey stored_key(const Expression& key, const sql::Table& table) {
  using queries::Op;
  const auto [tree, sql] = StoredWriter{key, table, Stored::immutably, {}}.write();
  StoredKey out{tree, kept_words(sql, table).has_value()};
  if (out.has_source) out.value = queries::completed({.op = Op::stored, .kind = tree.kind, .literal = sql});
  if (tree.op == Op::prefix || tree.op == Op::infix || tree.op == Op::between || tree.op == Op::in || tree.op == Op::cases)
    out.value = parenthesized(std::move(out.value));
  if (out.has_source && tree.kind.exact) out.value = ordered(std::move(out.value));
  return out;
}

bool needs_session(const queries::Value& node) {
  const std::string name = sql::quote_name(node.name);
  const sql::PrivateDb db;
  const auto known =
      sql::Query::prepare(db.get(), node.op == queries::Op::collate ? "SELECT '' < '' COLLATE " + name : "SELECT " + name + "()");
  return !known && is_unknown_name(known.error());
}

queries::Value with_session_calls(const queries::Value& rewritten) {
  using queries::Value;
  const bool is_call = rewritten.op == queries::Op::call && needs_session(rewritten);
  if (!is_call && !rewritten.query) return mapped(rewritten, {.value = with_session_calls});
  std::vector<Value> arguments;
  const std::function<Value(const Value&)> passed = [&](const Value& one) {
    if (!is_call && (one.op != queries::Op::column || !one.source.empty())) return mapped(one, {.value = passed});
    arguments.push_back(with_session_calls(one));
    return queries::parameter_value(arguments.size());
  };
  const queries::Operands head{session_call_routine, "", print(mapped(rewritten, {.value = passed}))};
  arguments.insert(arguments.begin(), head.begin(), head.end());
  return call(rewritten.varies() ? sql::call_function : sql::stable_call_function, rewritten.kind, std::move(arguments));
}

bool has_subquery(const Node& node) { return node.is("SubLink") || std::ranges::any_of(node, has_subquery); }

bool is_same_sql(std::string_view a, std::string_view b) { return outline_of(a) == outline_of(b); }

std::string Expression::stored_words() const {
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select} + with_single_spaces(text.words(part));
  auto names = text.reading().path ? qualified_names(query, text.schema(), *text.reading().path) : std::nullopt;
  return (names ? shown_definition(names->apply(), text.schema()) : query).substr(select.size());
}

}  // namespace ddb::pg::define
