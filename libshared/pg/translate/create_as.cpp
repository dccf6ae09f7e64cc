// CREATE TABLE t AS SELECT, and SELECT ... INTO t: a table of the query's types, and an INSERT.
#include <algorithm>

#include "pg/translate/names.hpp"
#include "pg/translate/prepared.hpp"
#include "pg/type/composite.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// In SQLite's words, in which "integer" has 64 bits.
std::string declaration_of(const Kind& kind, const sql::Schema& schema) {
  if (const auto made = made_type(schema, kind.type)) {
    const std::string words = made_declaration(schema, made->name, made->array);
    return words.empty() ? "text" : words;
  }
  if (kind.type == oid::name || kind.type == oid::record) return "text";
  if (kind.type == oid::numeric) return with_order(numeric_declaration(kind.modifier));
  if (is_bits(kind.type)) return bits_declaration(kind.type, kind.modifier);
  const Type& type = type_of(kind.type);
  if (is_integer(kind.type) || is_real(kind.type) || type.category == 'A' || type.category == 'D') return std::string{type.name};
  return with_order(type_words(kind.type, kind.modifier));
}

bool says_into(std::string_view query) {
  if (!sql::equal_nocase(query.substr(0, 6), "SELECT") && !sql::equal_nocase(query.substr(0, 4), "WITH")) return false;
  for (size_t i = query.find_first_of("iI"); i != query.npos; i = query.find_first_of("iI", i + 1))
    if (sql::equal_nocase(query.substr(i, 4), "INTO")) return true;
  return false;
}

/// The word at the query's own level; s.tokens.size(): none.
size_t own_word(const sql::ParsedStatement& s, size_t first, std::string_view word) {
  return sql::find_word(s, {first, s.tokens.size()}, word);
}

}  // namespace

SqlResult<std::optional<Command>> create_as_command(std::string_view statement, const sql::Schema& schema) {
  const std::string_view word = statement.substr(std::min(statement.find_first_not_of(" \t\r\n"), statement.size()));
  if (!sql::equal_nocase(word.substr(0, 6), "CREATE") && !says_into(word)) return std::nullopt;  // most are neither
  const sql::ParsedStatement s = sql::parse_statement(statement);
  const bool creates = s.is(0, "CREATE");
  if (!creates && !s.is(0, "SELECT") && !s.is(0, "WITH")) return std::nullopt;
  const size_t end = s.tokens.size();
  size_t at = 1;
  std::string query;
  if (creates) {
    const bool kind = s.is(1, "TEMP") || s.is(1, "TEMPORARY") || s.is(1, "UNLOGGED") || s.is(1, "LOCAL") || s.is(1, "GLOBAL");
    at = kind ? (s.is(1, "LOCAL") || s.is(1, "GLOBAL") ? 3 : 2) : 1;
    if (!s.is(at, "TABLE")) return std::nullopt;
    const size_t as = own_word(s, at, "AS");
    if (as >= end || !(s.is(as + 1, "SELECT") || s.is(as + 1, "WITH") || s.is(as + 1, "VALUES") || s.is(as + 1, "TABLE") ||
                       s.symbol(as + 1, "(")))
      return std::nullopt;
    const bool data = s.is(end - 1, "DATA") && (s.is(end - 2, "WITH") || s.is(end - 2, "NO"));
    const bool none = data && s.is(end - 2, "NO");
    query = std::string{s.cut({as + 1, end - (data ? none ? 3 : 2 : 0)})} + (none ? " LIMIT 0" : "");
  } else {
    size_t select = s.is(0, "SELECT") ? 0 : own_word(s, 0, "SELECT");
    const size_t into = own_word(s, select, "INTO");
    const size_t from = own_word(s, select, "FROM");
    if (into >= end || into > from) return std::nullopt;
    at = into;
    if (s.is(at + 1, "TEMP") || s.is(at + 1, "TEMPORARY") || s.is(at + 1, "UNLOGGED")) ++at;
    const size_t name = s.is(at + 1, "TABLE") ? at + 2 : at + 1;
    query = std::string{s.cut({0, into})} + " " + std::string{s.cut({s.symbol(name + 1, ".") ? name + 3 : name + 1, end})};
  }
  CreateAsCommand command;
  const bool temporary = s.is(creates ? at - 1 : at, "TEMP") || s.is(creates ? at - 1 : at, "TEMPORARY");
  ++at;
  command.conditional = s.is(at, "IF");
  if (command.conditional) at += 3;
  if (!creates && s.is(at, "TABLE")) ++at;
  if (s.symbol(at + 1, ".")) at += 2;
  if (!s.is_name(at)) return std::nullopt;
  command.table = s.name(at);
  std::vector<std::string> names;
  if (creates && s.symbol(at + 1, "("))
    for (size_t name = at + 2; name < end && !s.symbol(name - 1, ")"); name += 2) names.push_back(s.name(name));

  const auto translation = Translation::of(query, &schema);
  if (!translation) return std::nullopt;  // it is told when the statement is read as a whole
  const auto& columns = translation->columns();
  if (columns.empty() || names.size() > columns.size()) return std::nullopt;
  command.definition = std::string{temporary ? "CREATE TEMP TABLE " : "CREATE TABLE "} + sql::quote_name(command.table) + " (";
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].kind.type == oid::unknown) return std::nullopt;
    command.definition += (i == 0 ? "" : ", ") + sql::quote_name(i < names.size() ? names[i] : columns[i].name) + " " +
                          declaration_of(columns[i].kind, schema);
  }
  command.definition += ")";
  command.insertion = "INSERT INTO " + sql::quote_name(command.table) + " " + query;
  return Command{std::move(command)};
}

}  // namespace ddb::pg
