#include "pg/execute/shared_statements.hpp"

#include <algorithm>
#include <functional>

#include "pg/execute/auto_parameterization.hpp"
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

}  // namespace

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
