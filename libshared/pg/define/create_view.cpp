// Relations that a query defines: views, materialized views, CREATE TABLE ... AS and SELECT ... INTO.
#include "pg/define/create_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/define/create_table.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/define/targets.hpp"
#include "pg/define/view_options.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
#include "pg/query/tree/declarations.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/temporary_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::pg::define {

namespace {

std::string result_column(const Text& text, const std::string& name, const Kind& kind, bool keeps_domains) {
  const std::string type = queries::result_declaration(kind, text.schema());
  if (!keeps_domains || TypeDomains::of(text.schema(), kind.type, kind.domain).empty())
    return sql::quote_name(name) + " " + with_order(type);
  sql::Table table;
  table.columns.push_back({.id = 1, .name = name, .type = type, .default_sql = {}, .missing = {}});
  DomainRules rules = DomainRules::of(text.schema(), table.columns.front(), kind.domain);
  if (kind.nullable) rules.admit_null();  // outer joins and empty subqueries make NULLs of any domain
  return fmt::format("{} {}{}{}", sql::quote_name(name), kind.domain.empty() ? "" : sql::domain_clause(kind.domain),
                     with_order(type), rules.clauses(text, table));
}

std::string column_list(const Node& names) { return names ? " (" + name_list(names_of(names)) + ")" : ""; }

/// To SQLite as to PostgreSQL, as far as that can be told without the types of its columns.
bool means_the_same(const Text& text, Part query) {
  const std::string plain = with_plain_strings(text.text(query));
  const sql::ParsedStatement s = sql::parse_statement(plain);
  return s.tree().root() != nullptr && std::ranges::none_of(s.tree().nodes(), [&](const sql::SyntaxNode& node) {
           if (node.is(sql::NodeKind::literal)) return s.tokens[node.token].kind == sql::TokenKind::real;
           return node.is(sql::NodeKind::order_by) ||
                  (node.is(sql::NodeKind::binary) && s.is_any(node.token, {"/", "%", "LIKE"}));
         });
}

/// Returns " AS " and the query of CREATE RECURSIVE VIEW.
std::string recursive_view_body(const Text& text, const Node& root, Part query) {
  const std::string whole =
      fmt::format("WITH RECURSIVE {0}({1}) AS ({2}\n) SELECT {1} FROM {0}", sql::quote_name(root["view"]["relname"].text()),
                  name_list(names_of(root["aliases"])), text.words(query));
  return " AS " + view_body(must(unplaced(stored_query(whole, text.reading(), true))), text.reading());
}

/// A view that is replaced keeps its DEFAULTs, but not its options.
std::string with_defaults_of(const sql::View& replaced, const std::string& create) {
  const sql::ViewText& before = sql::query_of(replaced);
  if (before.options.defaults.empty()) return create;
  const std::vector<std::string> were = before.column_names();
  sql::ViewOptions kept;
  for (const std::string& name : sql::view_in(create).column_names())
    kept.defaults.emplace_back(before.options.default_at(static_cast<size_t>(std::ranges::find(were, name) - were.begin())));
  return sql::with_view_options(create, kept);
}

/// Of an IntoClause: a table of the query's types, and an INSERT.
CreateAsCommand table_of_query(const Text& text, const Node& into, const std::string& query, bool conditional = false,
                               bool keeps_domains = true) {
  const Node &relation = into["rel"], &names = into["colNames"];
  const bool temporary = text.is_temporary(relation);
  into["options"].skip();
  (void)into["tableSpaceName"], (void)into["accessMethod"];
  CreateAsCommand out{.table = text.new_name(sql::ObjectKind::table, relation, conditional),
                      .conditional = conditional,
                      .fills = !into["skipData"]};
  out.at_commit = at_commit(into["onCommit"], out.table, temporary);
  out.definition = (temporary ? "CREATE TEMP TABLE " : "CREATE TABLE ") + sql::quote_name(out.table);
  const StoredQuery stored = must(unplaced(stored_query(query, text.reading(), false)));
  const auto lacks_type = [](const NamedKind& column) { return column.kind.type == oid::unknown; };
  if (stored.columns.empty() || std::ranges::any_of(stored.columns, lacks_type)) {  // SQLite's affinities have to do
    if (names)
      unsupported("a list of columns for a query whose types are not known", relation.offset(), "name them in the query");
    out.definition += out.fills ? " AS " + stored.sql : " AS SELECT * FROM (" + stored.sql + ") LIMIT 0";
    return out;
  }
  if (names.size() > stored.columns.size()) stop("42601", "too many column names were specified");
  std::string columns;
  for (size_t i = 0; const NamedKind& column : stored.columns) {
    const Node& name = names.at(i++);
    append(columns, result_column(text, std::string{name ? name.text() : column.name}, column.kind, keeps_domains));
  }
  out.definition += " (" + columns + ")";
  // A copy of other tables must be able to hold all their values.
  if (!temporary && !sql::reads_untyped(sql::parse_statement(stored.sql), text.schema()))
    out.definition = sql::with_typed_mark(std::move(out.definition));
  if (out.fills)
    out.insertion =
        "INSERT INTO " + bound_name(text.schema(), out.table) + " " +
        with_relation_bound(query, relation["relname"].text(), text.schema(), text.existing("", relation["relname"].text()));
  return out;
}

}  // namespace

std::string view_text(const Text& text, const std::string& head, Part query) {
  auto written = stored_query(text.words(query), text.reading(), true);
  if (!written && written.error().sqlstate == "42P01" && !has_namespaces(text.schema()) &&
      text.reading().strictness.allows(sql::Leniency::missing_table)) {
    // To SQLite its table may come later.
    if (means_the_same(text, query))
      return head + " AS " + must(in_sqlite(with_temporary_names(text.text(query), text.reading())));
    Reading reading = text.reading();
    reading.awaits_tables = true;
    if (auto later = stored_query(text.words(query), reading, true)) written = std::move(later);
  }
  if (!written && written.error().position) written.error().position->offset += query.begin;
  return head + " AS " + view_body(must(std::move(written)), text.reading());
}

Command create_view(const Text& text, const Node& root) {
  const Node& relation = root["view"];
  const CommandLayout layout = CommandLayout::of(text);
  ChangeView options = view_options(root["options"]);
  if (const std::string_view check = root["withCheckOption"].text(); check != "NO_CHECK_OPTION")
    options.check = check == "LOCAL_CHECK_OPTION" ? sql::ViewOptions::Check::local : sql::ViewOptions::Check::cascaded;
  root["query"].skip();
  const std::string body =
      layout.is_recursive ? recursive_view_body(text, root, layout.query) : view_text(text, "", layout.query);
  const bool temporary = text.is_temporary(relation) || names_temporary("CREATE VIEW v" + body, text.schema());
  if (temporary && !text.is_temporary(relation) && relation["schemaname"])
    stop("42P16", "cannot create temporary relation in non-temporary schema");
  std::string name = text.new_name(sql::ObjectKind::view, relation, bool{root["replace"]});
  if (temporary) name = temporary_name(relation["relname"].text());
  if (root["replace"] && has_other_case(text.schema(), name) && !temporary)
    name = text.new_name(text.new_identity(sql::ObjectKind::view, relation["schemaname"].text(), relation["relname"].text()));
  const std::string head = (temporary ? "CREATE TEMP VIEW " : "CREATE VIEW ") + plain_name(name) + column_list(root["aliases"]);
  std::string sql = sql::as_ordinary_view(head + body);
  const sql::View* const replaced = text.schema().find_view(name);
  if (replaced != nullptr) sql = with_defaults_of(*replaced, sql);
  if (options.barrier || options.check)
    sql = changed_view({.name = name, .sql = sql, .identity = {sql::ObjectKind::view}}, options, text.schema());
  const bool was_invoker = replaced != nullptr && text.schema().access && text.schema().access->is_invoker_view(replaced->id);
  std::vector<std::string> after;
  // A temporary view always runs with the caller's rights.
  if (!temporary && options.invoker.value_or(false) != was_invoker) after.push_back(invoker_statement(name, !was_invoker));
  if (!root["replace"]) return CreateCommand{.sql = std::move(sql), .after = std::move(after)};
  return ScriptCommand{"CREATE VIEW", {"DROP VIEW IF EXISTS " + sql::quote_name(name), std::move(sql)}, std::move(after)};
}

sql::Table shape_of(const Text& text, const std::string& query) {
  sql::Table out;
  for (const StoredQuery stored = must(unplaced(stored_query(query, text.reading(), false)));
       const auto& [name, kind] : stored.columns) {
    const std::string type = kind.type == oid::unknown ? "" : queries::result_declaration(kind, text.schema());
    out.columns.push_back({.id = out.next_column_id++, .name = name, .type = type, .default_sql = {}, .missing = {}});
    append(out.sql, fmt::format("{} {}text", sql::quote_name(name), kind.domain.empty() ? "" : sql::domain_clause(kind.domain)));
  }
  out.sql = "CREATE TABLE t (" + out.sql + ")";
  return out;
}

Command create_as(const Text& text, const Node& root) {
  const Node& into = root["into"];
  root["query"].skip();
  const Part query = CommandLayout::of(text).query;
  if (const Node& execute = root["query"]; execute.is("ExecuteStmt")) {
    ExecuteCommand out{std::string{execute["name"].text()}, {}, text.text({0, query.begin}), text.text({query.end, text.end()})};
    for (const Part value : execute["params"] ? text.list_at(query.begin) : std::vector<Part>{})
      out.values.push_back(text.text(value));
    return root.skip(), out;
  }
  const bool is_table = root["objtype"].text() != "OBJECT_MATVIEW";
  CreateAsCommand table = table_of_query(text, into, text.words(query), bool{root["if_not_exists"]}, is_table);
  if (is_table) return table;
  std::vector<std::string> names;  // the client may have given only the first ones
  for (const auto declared = sql::TableDescriptor::decode(table.definition); const auto& column : declared.columns)
    names.push_back(column.name);
  const std::string head =
      "CREATE VIEW " + sql::quote_name(query_name(table.table)) + (into["colNames"] ? " (" + name_list(names) + ")" : "");
  const std::string view = view_text(text, head, query);
  if (names_temporary(view, text.schema())) stop("0A000", "materialized views must not use temporary tables or views");
  return MaterializedCommand{.names = {table.table}, .table = table, .view = view, .conditional = table.conditional};
}

Command select_into(const Text& text, const Node& into) {
  const Part clause = text.into_clause(into);
  return table_of_query(text, into, text.text({0, clause.begin}) + text.text({clause.end, text.end()}));
}

}  // namespace ddb::pg::define
