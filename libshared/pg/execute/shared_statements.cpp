#include "pg/execute/shared_statements.hpp"

#include <algorithm>
#include <charconv>
#include <functional>

#include "pg/parse/scan.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

constexpr size_t shared_max = 128;  // statements, of some kB each
constexpr size_t came_max = 1024;   // others, of which the hash is known

/// An index of some rows serves who names the number.
bool has_partial_index(std::string_view statement, const sql::Schema& schema) {
  return std::ranges::any_of(scan(statement), [&](const Token& token) {
    const bool name = token.kind == sql::TokenKind::word || token.kind == sql::TokenKind::quoted;
    const sql::Table* const table = name ? schema.find_table(sql::unquote(statement.substr(token.offset, token.size))) : nullptr;
    return table != nullptr && std::ranges::any_of(table->indexes, [](const sql::Index& one) { return !one.where.empty(); });
  });
}

using sql::TokenKind;

/// False for a parameter; for keywords with which parameters could change the meaning, as in GROUP BY, where equal literals are the same
/// expression; and for literals such as 'now', which are evaluated when the statement is parsed.
bool allows_lifting(const Tokens& tokens, size_t i) {
  if (tokens[i].kind == TokenKind::word)
    return !tokens.is_any(
        i, {"GROUP", "DISTINCT", "UNION", "INTERSECT", "EXCEPT", "HAVING", "OVER", "WITH", "WINDOW", "TABLESAMPLE"});
  if (tokens[i].kind != TokenKind::string) return tokens[i].kind != TokenKind::parameter;
  const std::string said = sql::to_lower(tokens.text(i));
  return std::ranges::none_of(Tokens::Words{"now", "today", "tomorrow", "yesterday"},
                              [&](auto one) { return said.contains(one); });
}

/// An int4 that ends its expression.
bool is_last_number(const Tokens& tokens, size_t i) {
  constexpr size_t digits_max = 9;
  return tokens[i].kind == TokenKind::integer && tokens[i].size <= digits_max &&
         std::ranges::all_of(tokens.text(i), sql::is_digit) &&
         (i + 1 == tokens.last() ||
          tokens.is_any(i + 1, {")", ",", "AND", "OR", "WHERE", "RETURNING", "ORDER", "LIMIT", "FOR", "ON"}));
}

}  // namespace

std::optional<ParameterizedStatement> lifted(std::string_view statement) {
  constexpr size_t bytes_max = 4096;  // longer statements are seldom repeated
  constexpr size_t numbers_max = 32;
  if (statement.size() > bytes_max) return std::nullopt;
  const Tokens tokens = scan(statement);
  if (!tokens.is_any(0, {"SELECT", "INSERT", "UPDATE", "DELETE"})) return std::nullopt;
  const auto is_operand = [&](size_t i) {
    return tokens.is_name(i) && !tokens.is_any(i, {"WHERE", "AND", "OR", "NOT", "SET", "SELECT"});
  };
  ParameterizedStatement out;
  size_t copied = 0;
  int depth = 0;
  const bool inserts = tokens.is(0, "INSERT");
  bool values = false, condition = !tokens.is(0, "SELECT");
  for (size_t i = 0; i < tokens.last(); ++i) {
    if (!allows_lifting(tokens, i)) return std::nullopt;
    depth += tokens.text(i) == "(" ? 1 : tokens.text(i) == ")" ? -1 : 0;
    values = values || (inserts && depth == 0 && tokens.is(i, "VALUES"));
    condition = condition || tokens.is(i, "WHERE");
    if (!condition || !is_last_number(tokens, i)) continue;
    const size_t before = tokens.is(i - 1, "-") && !is_operand(i - 2) ? i - 2 : i - 1;  // in a - 5 the minus is binary
    const bool inserted = values && depth == 1 && tokens.is_any(before, {"(", ","});
    if (!inserted && !(tokens.is_any(before, {"=", "<", ">", "<=", ">=", "<>", "!=", "+", "-"}) && is_operand(before - 1)))
      continue;
    std::from_chars(tokens.text(i).begin(), tokens.text(i).end(), out.numbers.emplace_back());
    out.text += std::string{statement.substr(copied, tokens[i].offset - copied)} + "$" + std::to_string(out.numbers.size());
    copied = tokens[i].end();
  }
  if (out.numbers.empty() || out.numbers.size() > numbers_max) return std::nullopt;
  out.text += statement.substr(copied);
  return out;
}

/// nullptr: a number in it may mean something else than a parameter would.
std::shared_ptr<Statement> SharedStatements::make(const ParameterizedStatement& one) {
  auto made = planner_.read(one.text, std::vector<uint32_t>(one.numbers.size(), oid::int4)).value_or(nullptr);
  if (!made || !made->is_sql() || !planner_.describe(*made)) return state_.environment.raised.clear(), nullptr;
  const auto is_whole = [](uint32_t type) { return type == oid::int4 || type == oid::int8; };
  const bool whole = made->parameter_types.size() == one.numbers.size() && std::ranges::all_of(made->parameter_types, is_whole);
  return whole ? std::move(made) : nullptr;
}

std::shared_ptr<Statement> SharedStatements::find(std::string_view text, std::vector<sql::Parameter>& values) {
  const auto schema = schemas_.with_temporaries();
  if (schema != shared_schema_ || state_.settings.version() != shared_settings_) {
    shared_.clear();
    shared_schema_ = schema;
    shared_settings_ = state_.settings.version();
  }
  const auto one = lifted(text);
  if (!one) return nullptr;
  auto found = shared_.find(one->text);
  if (found == shared_.end()) {
    if (came_.size() >= came_max) came_.clear();
    if (came_.insert(std::hash<std::string>{}(one->text)).second) return nullptr;  // it may be the only one of its kind
    if (shared_.size() >= shared_max) shared_.clear();
    found = shared_.emplace(one->text, has_partial_index(one->text, *schema) ? nullptr : make(*one)).first;
  }
  const std::shared_ptr<Statement>& statement = found->second;
  if (!statement) return nullptr;
  // What a client of the extended protocol would have been told: here nobody counts on the columns staying as they are.
  statement->columns.reset();
  statement->types.clear();
  for (const int64_t number : one->numbers) values.push_back({.name = {}, .value = number});
  return statement;
}

}  // namespace ddb::pg
