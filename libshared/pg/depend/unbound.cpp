#include "pg/depend/unbound.hpp"

#include <algorithm>
#include <map>

#include "pg/define/names.hpp"
#include "pg/depend/mentions.hpp"
#include "pg/parse/tree.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/bind/sources.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::depend {

namespace {

using Use = sql::Reference::Kind;

using Mentions = std::optional<std::vector<Mention>>;

/// A text without a tree may use any column and label.
void suggest_columns(const Mentions& all, const sql::Table& table, const sql::Schema& schema, std::vector<sql::Reference>& out) {
  const auto has = [&](Mention::Kind kind, const std::string& name) {
    return !all || std::ranges::any_of(*all, [&](const Mention& one) {
      return one.kind == kind && (kind == Mention::Kind::text ? one.name == name : sql::same_name(one.name, name));
    });
  };
  for (const sql::Column& column : table.columns) {
    if (has(Mention::Kind::column, column.name)) out.push_back({Use::column, table.name, column.name, column.name});
    const auto made = made_type(schema, declared_type(column.type).oid);
    const Enumeration type = (made ? Enumeration::find(schema, made->name) : std::nullopt).value_or(Enumeration{});
    for (const std::string& label : type.labels)
      if (has(Mention::Kind::text, label)) out.push_back({Use::label, type.name, label, label});
  }
}

/// The names of casts and collations end in the number of their type.
std::optional<MadeType> numbered_type(const std::string& symbol, const sql::Schema& schema) {
  const std::string digits = symbol.substr(symbol.find_last_not_of("0123456789") + 1);
  return made_type(schema, static_cast<uint32_t>(std::strtoull(digits.c_str(), nullptr, 10)));
}

/// The stored name of the sequence that a literal means; empty: none.
std::string sequence_meant_by(const std::string& literal, const sql::Schema& schema) {
  const auto found = sql::find_sequence(schema, literal);
  if (!found || found->table->id >= temporary_ids) return {};
  return found->of_key() ? sql::key_sequence_name(schema, *found->table) : found->table->name;
}

}  // namespace

std::vector<SequenceLiteral> sequence_literals(std::string_view text) {
  std::vector<SequenceLiteral> out;
  const sql::ParsedStatement s = sql::parse_statement(text);
  bool has_other_argument = false;
  for (const sql::NamingCall& call : sql::naming_calls(s)) {
    if (call.names_sequence && call.name) out.push_back({s.tokens[*call.name].offset, s.name(*call.name)});
    else if (call.names_sequence) has_other_argument = true;
  }
  if (!has_other_argument) return out;
  const auto tree = Tree::of(text);
  for (const Node* const call : tree ? nodes_with(tree->root(), "funcname") : std::vector<const Node*>{}) {
    const Node& cast = (*call)["args"].at(0);
    if (is_named({"nextval", "currval", "setval"}, (*call)["funcname"].back().text()) &&
        cast["typeName"]["names"].back().text() == "regclass" && cast["arg"]["sval"])
      out.push_back({cast["arg"].offset(), std::string{cast["arg"]["sval"].text()}});
  }
  return out;
}

void add_sequences(sql::BoundText& text, const sql::Schema& schema) {
  for (const SequenceLiteral& literal : sequence_literals(text.source)) {
    const auto has_it = [&](const sql::Reference& use) { return std::ranges::count(use.offsets, literal.offset) > 0; };
    if (std::ranges::any_of(text.references, has_it)) continue;
    if (const std::string name = sequence_meant_by(literal.text, schema); !name.empty())
      text.references.push_back({Use::object, name, "", name, {literal.offset}});
  }
}

std::vector<sql::Reference> suggested_references(std::string_view sql, std::string_view own, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  Mentions all = mentions_in_sql(s);
  if (!all) all = mentions_in_source(sql);
  std::vector<sql::Reference> out;
  std::map<std::string, std::vector<size_t>> relations;  // offsets, by the name in lower case
  relations.try_emplace(sql::to_lower(own));
  for (const sql::SourceName& source : all ? std::vector<sql::SourceName>{} : sql::sources_of(s))
    relations[sql::to_lower(s.name(source.name))].push_back(s.tokens[source.name].offset);
  for (const Mention& one : all.value_or(std::vector<Mention>{})) {
    if (one.kind == Mention::Kind::relation)
      relations[sql::to_lower(one.schema.empty() ? one.name : sql::stored_name_of(schema, {one.schema, one.name}))].push_back(
          one.offset);
    if (const auto made = one.kind == Mention::Kind::symbol ? numbered_type(one.name, schema) : std::nullopt)
      out.push_back({Use::object, made->name, "", made->name});
  }
  for (const auto& [name, offsets] : relations) {
    if (!has_relation(schema, name)) continue;
    const sql::Table* const table = schema.find_table(name);
    const std::string& stored = table != nullptr ? table->name : schema.find_object(name)->name;
    out.push_back({Use::object, stored, "", stored, offsets});
    if (table != nullptr) suggest_columns(all, *table, schema, out);
  }
  const std::vector<std::string> callees = callees_in(sql);
  for (const sql::NamingCall& call : sql::naming_calls(s))
    if (call.name && is_named(callees, s.name(*call.name)))
      out.push_back({Use::object, s.name(*call.name), "", s.name(*call.name), {s.tokens[*call.name].offset}});
  // These have no offsets, because SQLite may move them when it renames a table. They are found again by what is written.
  for (const SequenceLiteral& literal : sequence_literals(sql))
    if (const std::string name = sequence_meant_by(literal.text, schema); !name.empty())
      out.push_back({Use::object, name, "", literal.text});
  return out;
}

}  // namespace ddb::pg::depend
