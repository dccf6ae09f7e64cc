#include "pg/execute/shared_statements.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <ranges>

#include "pg/parse/scan.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

constexpr size_t shared_max = 128;         // statements, of some kB each
constexpr size_t shared_bytes_max = 4096;  // of one text: longer ones are seldom repeated
constexpr size_t came_max = 1024;          // others, of which the hash is known

/// An index of some rows serves who names the number.
bool has_partial_index(std::string_view statement, const sql::Schema& schema) {
  return std::ranges::any_of(scan(statement), [&](const Token& token) {
    const bool name = token.kind == sql::TokenKind::word || token.kind == sql::TokenKind::quoted;
    const sql::Table* const table = name ? schema.find_table(sql::unquote(statement.substr(token.offset, token.size))) : nullptr;
    return table != nullptr && std::ranges::any_of(table->indexes, [](const sql::Index& one) { return !one.where.empty(); });
  });
}

using sql::TokenKind;

/// Literals such as 'now' are evaluated when the statement is read, and AS OF SYSTEM TIME chooses its schema then.
bool depends_on_time(const Tokens& tokens, size_t i) {
  if (tokens[i].kind != TokenKind::string) return tokens.is(i, "SYSTEM");
  const std::string said = sql::to_lower(tokens.text(i));
  return std::ranges::any_of(Tokens::Words{"now", "today", "tomorrow", "yesterday"},
                             [&](auto one) { return said.contains(one); });
}

/// Reading it again would give the same: also no column takes its type from the first row.
bool is_reusable(const Statement& statement) {
  const Tokens tokens = scan(statement.text);
  const auto& columns = statement.written.columns;
  return statement.kind >= sql::StatementKind::select && statement.kind <= sql::StatementKind::erase && statement.columns &&
         statement.columns->size() == columns.size() &&
         std::ranges::none_of(columns, [](const NamedKind& one) { return one.kind.type == oid::unknown; }) &&
         std::ranges::none_of(std::views::iota(size_t{0}, tokens.last()), [&](size_t i) { return depends_on_time(tokens, i); });
}

/// False for a parameter, and for keywords with which parameters could change the meaning, as in GROUP BY, where equal literals are the same
/// expression.
bool allows_lifting(const Tokens& tokens, size_t i) {
  return tokens[i].kind != TokenKind::parameter && !depends_on_time(tokens, i) &&
         !tokens.is_any(i,
                        {"GROUP", "DISTINCT", "UNION", "INTERSECT", "EXCEPT", "HAVING", "OVER", "WITH", "WINDOW", "TABLESAMPLE"});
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
  constexpr size_t numbers_max = 32;
  if (statement.size() > shared_bytes_max) return std::nullopt;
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
  if (!made || !made->is_sql() || !planner_.describe(*made)) return nullptr;
  const auto is_whole = [](uint32_t type) { return type == oid::int4 || type == oid::int8; };
  const bool whole = made->parameter_types.size() == one.numbers.size() && std::ranges::all_of(made->parameter_types, is_whole);
  return whole ? std::move(made) : nullptr;
}

SqlResult<void> SharedStatements::catch_up(std::string_view text) {
  if (auto known = planner_.look_for(text); !known) return known;
  auto schema = schemas_.with_temporaries();
  if (schema == shared_schema_ && state_.settings.version() == shared_settings_) return {};
  shared_.clear();
  shared_schema_ = std::move(schema);
  shared_settings_ = state_.settings.version();
  return {};
}

bool SharedStatements::repeats(const std::string& key) {
  if (came_.size() >= came_max) came_.clear();
  if (came_.insert(std::hash<std::string>{}(key)).second) return false;
  if (shared_.size() >= shared_max) shared_.clear();
  return true;
}

SqlResult<void> SharedStatements::prepare_unnamed(const std::vector<uint32_t>& types, std::string_view text) {
  if (text.size() > shared_bytes_max || transaction_.has_failed()) return planner_.prepare("", types, text);
  if (auto current = catch_up(text); !current) return current;
  const std::string key = fmt::format("{}\xff{}", text, fmt::join(types, ","));  // no text has that byte
  const auto found = shared_.find(key);
  if (found != shared_.end()) return found->second ? prepared_.keep("", found->second) : planner_.prepare("", types, text);
  if (auto prepared = planner_.prepare("", types, text); !prepared || !repeats(key)) return prepared;
  const std::shared_ptr<Statement>& made = **prepared_.find("");
  shared_.emplace(key, is_reusable(*made) ? made : nullptr);
  return {};
}

std::shared_ptr<Statement> SharedStatements::find(std::string_view text, std::vector<sql::Parameter>& values) {
  const auto one = transaction_.has_failed() ? std::nullopt : lifted(text);
  if (!one || !catch_up(text)) return nullptr;
  auto found = shared_.find(one->text);
  if (found == shared_.end()) {
    if (!repeats(one->text)) return nullptr;
    found = shared_.emplace(one->text, has_partial_index(one->text, *shared_schema_) ? nullptr : make(*one)).first;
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
