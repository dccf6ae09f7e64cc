// What a schema stores for an expression. It computes what the same words compute in a query, on every connection (../query/rewrite/portable.hpp).
#include "pg/define/stored_expression.hpp"

#include <fmt/format.h>

#include <set>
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
#include "pg/translate/fixed_moments.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/expression_text.hpp"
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

/// What an expression says that SQLite's values do not need, and that ddb's leniency would not miss either.
struct Spelled {
  size_t collations = 0;
  size_t casts = 0;  // that are not of constants, and give a column another type
  std::set<std::string, std::less<>> functions = {};

  void add(const Node& node, const sql::Table& table) {
    collations += node.is("CollateClause") ? 1U : 0U;
    casts += node.is("TypeCast") && !is_constant(node) && !keeps_type(node, table) ? 1U : 0U;
    if (node.is("FuncCall")) functions.emplace(node["funcname"].back().text());
    for (const Node& child : node) add(child, table);
  }

  /// PostgreSQL has length() and substr() for all that is translated to them.
  bool says_all_of(const Spelled& source) const {
    const auto is_known = [&](const std::string& one) {
      return source.functions.contains(one) || one == "length" || one == "substr";
    };
    return collations >= source.collations && casts >= source.casts && std::ranges::all_of(functions, is_known);
  }

 private:
  static bool is_constant(const Node& node) {
    if (node.is("A_ArrayExpr")) return std::ranges::all_of(node["elements"], is_constant);
    return node.is("TypeCast") ? is_constant(node["arg"]) : node.is("A_Const");
  }
  static bool keeps_type(const Node& cast, const sql::Table& table) {
    const sql::Column* const column = table.find_column(cast["arg"]["fields"].back().text());
    if (column == nullptr || cast["typeName"]["typmods"] || cast["typeName"]["arrayBounds"]) return false;
    const uint32_t from = checked_type(column->type), to = checked_type(cast["typeName"]["names"].back().text());
    return from == to || (from == oid::varchar && to == oid::text);
  }
};

/// A rewritten tree, and what the schema holds for it.
struct StoredForm {
  queries::Value tree;
  std::string sql;
  bool is_portable = false;  // the client's words compute the same in SQLite's dialect
};

/// An expression has PostgreSQL's meaning, and SQLite's only if PostgreSQL would refuse it. Its source is stored too, unless what the catalogs
/// show of the SQL alone means the same.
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
      return portable_form(with_kind(*loose, exact->kind), *exact);
    const Result<void> usable = exact ? try_out(print(*exact), table_, stored_) : Result<void>{};
    if (exact && usable) return with_source(*exact, words(*exact, loose));
    if (exact && stored_ == Stored::exactly && !temporary_)
      if (const queries::Value routed = with_session_calls(*exact); try_out(print(routed), table_, stored_))
        return with_source(routed, source());
    const bool is_mutable = !exact && exact.error().sqlstate == "42P17";  // then its SQL may be no expression of PostgreSQL's
    if (is_mutable && !value_.text.reading().strictness.allows(sql::Leniency::mutable_expression)) stop(exact.error());
    if (loose && (function.empty() || temporary_))
      return is_mutable ? with_source(*loose, source()) : StoredForm{*loose, print(*loose)};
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

  std::string source() const { return settled_words(value_, table_, site_.column); }

  /// The comment with the source needs a token on each side. A key that is only a column stays one, which the index declares.
  StoredForm with_source(const queries::Value& tree, const std::string& source) const {
    const std::string sql = print(tree);
    const bool is_key = !site_.is_condition && site_.column == nullptr;
    return {tree, with_words(!is_key && sql::parse_statement(sql).tokens.size() < 2 ? "(" + sql + ")" : sql, source, table_)};
  }

  /// A source takes a schema level, so it is kept only where it tells more than the SQL.
  StoredForm portable_form(const queries::Value& tree, const queries::Value& exact) const {
    StoredForm out{tree, print(tree), true};
    const std::string words = source(), plain = in_postgres_words(out.sql);
    const auto shown = deparsed_sql(out.sql, table_);
    if (shown.value_or(plain) == shown_source(words, table_)) return out;
    // A list of labels may lose its mark of order. Release 0.5.0 renames the labels in it only if it has no source.
    const auto gives_sql = [&](const std::string& text) {
      const auto meant = meaning_of(text, exact.type());
      return meant && (computes_the_same(*meant, exact) || is_same_sql(print(*meant), out.sql));
    };
    const auto lists_labels = [&] { return sql::ExpressionUses::decode(sql::parse_statement(out.sql), 0).orders_labels; };
    const bool is_faithful = shown ? says_all(*shown) && (gives_sql(*shown) || gives_sql(plain))
                                   : says_all(plain) && (is_same_sql(plain, words) || lists_labels()) && gives_sql(plain);
    if (!is_faithful && means(words, exact)) out.sql = with_source(tree, words).sql;
    return out;
  }

  /// nullopt: these words have an error, or another type.
  std::optional<queries::Value> meaning_of(const std::string& words, uint32_t type) const {
    const Parsed again{"SELECT " + words, value_.text};
    const auto meant = again ? attempt(sole_expression(again), stored_) : std::unexpected(again.error());
    return meant && meant->type() == type ? std::optional{*meant} : std::nullopt;
  }
  bool means(const std::string& words, const queries::Value& exact) const {
    const auto meant = meaning_of(words, exact.type());
    return meant && computes_the_same(*meant, exact);
  }

  bool says_all(const std::string& words) const {
    const auto tree = Tree::of("SELECT " + words);
    Spelled own, of_source;
    if (tree) own.add(tree->root(), table_);
    of_source.add(value_.node, table_);
    return tree && own.says_all_of(of_source);
  }

  /// The catalogs show those of the loose translation as PostgreSQL would, so these are kept if they mean the same.
  std::string words(const queries::Value& exact, const SqlResult<queries::Value>& loose) const {
    const auto is_internal = [](const queries::Value& one) { return one.name.starts_with("pg_"); };
    const auto is_path = [](const queries::Value& one) { return one.type() == queries::jsonpath; };  // it is cast to text there
    if (loose && !names_domain_ && !any_node(*loose, is_internal) && !any_node(exact, is_path)) {
      const std::string sql = print(*loose), plain = with_single_spaces(in_postgres_words(sql));
      if (deparsed_sql(sql, table_) && says_all(plain) && means(plain, exact)) return plain;
    }
    return source();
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

std::string settled_words(const Expression& value, const sql::Table& table, const sql::Column* column) {
  std::string words = value.stored_words(table);
  const Parsed query{"SELECT " + words, value.text};
  if (!query) return words;
  const Node& whole = sole_expression(query).node;
  SourceEditor editor{query.text().statement()};
  fix_moments(query.text().reading(), whole, table, {std::string{place_of(value.text.schema(), table.name).name}}, editor,
              column);
  return editor.expression_text(whole);
}

StoredKey stored_key(const Expression& key, const sql::Table& table) {
  using queries::Op;
  const auto [tree, sql, is_portable] = StoredWriter{key, table, Stored::immutably, {}}.write();
  StoredKey out{tree, kept_words(sql, table).has_value()};
  if (out.has_source) out.value = queries::completed({.op = Op::stored, .kind = tree.kind, .literal = sql});
  if (tree.op == Op::prefix || tree.op == Op::infix || tree.op == Op::between || tree.op == Op::in || tree.op == Op::cases)
    out.value = parenthesized(std::move(out.value));
  if (out.has_source && !is_portable && tree.kind.exact) out.value = ordered(std::move(out.value));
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

std::string Expression::stored_words(const sql::Table& table) const {
  constexpr std::string_view select = "SELECT ";
  const std::string query = std::string{select} + with_single_spaces(text.words(part));
  const auto sql = [&]() -> std::optional<std::string> {
    const auto tree = caught([&] { return translated(table, Stored::exactly).rewritten; });
    return tree ? std::optional{print(*tree)} : std::nullopt;
  };
  const auto& path = text.reading().path;
  const std::string named = path ? qualified_names(query, text.schema(), *path, Spelling::stored, sql) : query;
  return (named == query ? query : shown_definition(named, text.schema())).substr(select.size());
}

}  // namespace ddb::pg::define
