// Relations that a query defines: views, materialized views, CREATE TABLE ... AS and SELECT ... INTO.
#include "pg/define/create_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/define/create_table.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/define/targets.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/respelling.hpp"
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

/// In SQLite's words, in which "integer" has 64 bits.
std::string result_declaration(const Kind& kind, const sql::Schema& schema) {
  if (const auto made = made_type(schema, kind.type)) {
    const std::string words = made_declaration(schema, made->name, made->array);
    return words.empty() ? "text" : keeping_zeros(words);
  }
  if (kind.type == oid::name || kind.type == oid::record) return "text";
  if (kind.type == oid::numeric) return numeric_declaration(kind.modifier);
  if (is_bits(kind.type)) return bits_declaration(kind.type, kind.modifier);
  const Type& type = type_of(kind.type);
  if (has_numeric_ends(kind.type)) return keeping_zeros(std::string{type.name});
  if (is_integer(kind.type) || is_real(kind.type) || type.category == 'D') return std::string{type.name};
  std::string declared = type.category == 'A' ? std::string{type.name} : as_declared(type_words(kind.type, kind.modifier));
  if (const std::string language = kind.ascii_case && is_text(kind.type) ? "C" : language_collation(kind.collation);
      !language.empty())
    declared.insert(std::min(declared.find('('), declared.size()), std::string{collation_word} + sql::quote_name(language));
  return declared;
}

std::string result_column(const Text& text, const std::string& name, const Kind& kind, bool keeps_domains) {
  const std::string type = result_declaration(kind, text.schema());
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

/// The statements that give a view the options of its WITH, in place of those of the view that it replaces.
std::vector<std::string> option_statements(const Node& options, const std::string& name, const sql::Schema& schema) {
  const sql::View* const replaced = schema.find_view(name);
  std::string value = replaced != nullptr && schema.access && schema.access->is_invoker_view(replaced->id) ? "false" : "";
  options.skip();
  for (const Node& option : options) {
    if (option["defname"].text() != "security_invoker")
      unsupported(fmt::format("a view with {}", option["defname"].text()), option.offset());
    const Node& given = option["arg"];
    value = !given ? "true" : given["names"] ? given["names"].back().text() : given.text();
  }
  if (value.empty()) return {};
  return {fmt::format("ALTER VIEW {} SET (security_invoker = {})", sql::quote_name(name), sql::quote_text(value))};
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
  if (!written && written.error().sqlstate == "42P01" && !has_namespaces(text.schema()) && !text.reading().strict) {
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
  if (layout.is_recursive) unsupported("CREATE RECURSIVE VIEW", 0, "write WITH RECURSIVE in its query");
  if (root["withCheckOption"].text() != "NO_CHECK_OPTION") unsupported("WITH CHECK OPTION");
  root["query"].skip();
  const std::string body = view_text(text, "", layout.query);
  const bool temporary = text.is_temporary(relation) || names_temporary(body, text.schema());
  if (temporary && !text.is_temporary(relation) && relation["schemaname"])
    stop("42P16", "cannot create temporary relation in non-temporary schema");
  std::string name = text.new_name(sql::ObjectKind::view, relation, bool{root["replace"]});
  if (temporary) name = temporary_name(relation["relname"].text());
  if (root["replace"] && has_other_case(text.schema(), name) && !temporary)
    name = text.new_name(text.new_identity(sql::ObjectKind::view, relation["schemaname"].text(), relation["relname"].text()));
  const std::string head = (temporary ? "CREATE TEMP VIEW " : "CREATE VIEW ") + plain_name(name) + column_list(root["aliases"]);
  std::string sql = sql::as_ordinary_view(head + body);
  std::vector<std::string> after = option_statements(root["options"], name, text.schema());
  if (temporary) after.clear();  // it always runs with the caller's rights
  if (!root["replace"]) return CreateCommand{.sql = std::move(sql), .after = std::move(after)};
  // The new query has to be good before the old one goes.
  return ScriptCommand{"CREATE VIEW",
                       {"EXPLAIN QUERY PLAN " + body.substr(std::string_view{" AS "}.size()),
                        "DROP VIEW IF EXISTS " + sql::quote_name(name), std::move(sql)},
                       std::move(after)};
}

Command create_as(const Text& text, const Node& root) {
  const Node& into = root["into"];
  if (!root["query"].is("SelectStmt")) unsupported("CREATE TABLE ... AS EXECUTE");
  root["query"].skip();
  const Part query = CommandLayout::of(text).query;
  const bool is_table = root["objtype"].text() != "OBJECT_MATVIEW";
  CreateAsCommand table = table_of_query(text, into, text.words(query), bool{root["if_not_exists"]}, is_table);
  if (is_table) return table;
  const std::string head = "CREATE VIEW " + sql::quote_name(query_name(table.table)) + column_list(into["colNames"]);
  const std::string view = view_text(text, head, query);
  if (names_temporary(view, text.schema())) stop("0A000", "materialized views must not use temporary tables or views");
  return MaterializedCommand{.names = {table.table}, .table = table, .view = view, .conditional = table.conditional};
}

Command select_into(const Text& text, const Node& into) {
  const Part clause = text.into_clause(into);
  return table_of_query(text, into, text.text({0, clause.begin}) + text.text({clause.end, text.end()}));
}

}  // namespace ddb::pg::define
