#include "pg/define/shown_default.hpp"

#include "pg/define/column_default.hpp"
#include "pg/define/names.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/bind/relation_columns.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/bind/sources.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/default_text.hpp"

namespace ddb::pg {

namespace {

/// 'shop.item_id_seq'::regclass
std::string sequence_literal(const sql::Schema& schema, const sql::Table& table) {
  const std::string stored = sql::Sequence::of(table) ? table.name : sql::key_sequence_name(schema, table);
  const Place place = place_of(schema, stored);
  const bool is_bare = place.schema == "public" && place_of(schema, place.name).schema == "public";
  return sql::quote_text(shown_place(place, !is_bare)) + "::regclass";
}

std::string with_sequences_shown(const std::string& text, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  sql::Edits edits{text};
  for (const sql::NamingCall& call : sql::naming_calls(s)) {
    if (call.function != "nextval" || !call.name) continue;
    const size_t i = *call.name;
    const auto found = sql::find_sequence(schema, s.name(i));
    edits.replace(s.tokens[i].offset, s.tokens[i].end(),
                  found ? sequence_literal(schema, *found->table) : std::string{s.at(i)} + "::regclass");
  }
  return edits.apply();
}

/// SET DEFAULT takes any expression, but CREATE TABLE takes AND, IN, COLLATE and others only in parentheses.
std::string fit_for_column(const std::string& expression) {
  const auto tree = Tree::of("CREATE TABLE t (a int DEFAULT " + expression + ")");
  return tree && !tree->root()["tableElts"].at(0)["collClause"] ? expression : "(" + expression + ")";
}

}  // namespace

std::string relation_in_default(const sql::Schema& schema, const sql::Column& column) {
  if (!queries::holds_relations(column)) return {};
  const auto [kind, text] = sql::DefaultLiteral::decode(column.default_sql);
  if (kind != sql::DefaultLiteral::Kind::text) return {};
  const sql::WrittenName written = sql::WrittenName::of(text);
  const std::string stored = sql::stored_name_of(schema, {written.schema.empty() ? "public" : written.schema, written.name});
  return has_relation(schema, stored) ? stored : "";
}

std::string default_text(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  if (sql::identity_of(column) != sql::Identity::none) return {};
  if (column.id == table.rowid_alias && !sql::Sequence::of(table)) return "nextval(" + sequence_literal(schema, table) + ")";
  if (!relation_in_default(schema, column).empty())
    return shown_definition(sql::quote_text(sql::DefaultLiteral::decode(column.default_sql).text) + "::regclass", schema);
  std::string text = shown_definition(define::default_words(column), schema);
  if (text.contains(' ')) text = fit_for_column(text);
  return sql::drawn_by(column).empty() ? text : with_sequences_shown(text, schema);
}

}  // namespace ddb::pg
