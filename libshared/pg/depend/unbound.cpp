#include "pg/depend/unbound.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "pg/define/names.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "sql/parse/sources.hpp"

namespace ddb::pg::depend {

namespace {

using Use = sql::Reference::Kind;

/// The tokens that name each relation, by its name in lower case.
std::map<std::string, std::set<size_t>> relation_tokens(const sql::ParsedStatement& s) {
  std::map<std::string, std::set<size_t>> out;
  for (const sql::SourceName& source : sql::sources_of(s)) out[sql::to_lower(s.name(source.name))].insert(source.name);
  const size_t on = s.head.tag == "CREATE TRIGGER" ? sql::find_word(s, {0, s.tokens.size()}, "ON") : s.tokens.size();
  for (size_t i = 1; i < s.tokens.size(); ++i)
    if (s.is_name(i) && (i == on + 1 || s.is(i - 1, "INTO") || s.is(i - 1, "UPDATE"))) out[sql::to_lower(s.name(i))].insert(i);
  for (size_t i = 1; i < s.tokens.size(); ++i) {
    const auto found = s.is_identifier(i) ? out.find(sql::to_lower(s.name(i))) : out.end();
    if (found == out.end()) continue;
    if (s.symbol(i + 1, ".")) found->second.insert(i);
    if (s.is(i + 1, "AS") && s.symbol(i + 2, "(")) out.erase(found);  // a part of WITH
  }
  return out;
}

bool has_token(const sql::ParsedStatement& s, bool is_literal, std::string_view text) {
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (is_literal ? s.tokens[i].kind == sql::TokenKind::string && s.name(i) == text
                   : s.is_identifier(i) && sql::same_name(s.name(i), text))
      return true;
  return false;
}

void suggest_columns(const sql::ParsedStatement& s, const sql::Table& table, const sql::Schema& schema,
                     std::vector<sql::Reference>& out) {
  for (const sql::Column& column : table.columns) {
    if (has_token(s, false, column.name)) out.push_back({Use::column, table.name, column.name, column.name});
    const auto made = made_type(schema, declared_type(column.type).oid);
    const Enumeration type = (made ? Enumeration::find(schema, made->name) : std::nullopt).value_or(Enumeration{});
    for (const std::string& label : type.labels)
      if (has_token(s, true, label)) out.push_back({Use::label, type.name, label, label});
  }
}

}  // namespace

std::vector<sql::Reference> suggested_references(std::string_view sql, std::string_view own, const sql::Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  auto relations = relation_tokens(s);
  relations.try_emplace(sql::to_lower(own));
  std::vector<sql::Reference> out;
  for (const auto& [name, tokens] : relations) {
    if (!has_relation(schema, name)) continue;
    const std::string& stored =
        schema.find_table(name) != nullptr ? schema.find_table(name)->name : schema.find_object(name)->name;
    out.push_back({Use::object, stored, "", stored});
    for (const size_t token : tokens) out.back().offsets.push_back(s.tokens[token].offset);
    if (const sql::Table* const table = schema.find_table(name)) suggest_columns(s, *table, schema, out);
  }
  const std::vector<std::string> callees = callees_in(sql);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.tokens[i].kind == sql::TokenKind::string && std::ranges::count(callees, s.name(i)) > 0)
      out.push_back({Use::object, s.name(i), "", s.name(i), {s.tokens[i].offset}});
    // Casts and collations end in the number of their type.
    const std::string digits{s.at(i).substr(s.at(i).find_last_not_of("0123456789") + 1)};
    if (const auto made = made_type(schema, static_cast<uint32_t>(std::strtoull(digits.c_str(), nullptr, 10))))
      out.push_back({Use::object, made->name, "", made->name});
  }
  return out;
}

}  // namespace ddb::pg::depend
