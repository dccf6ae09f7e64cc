#include "pg/execute/shared_statements.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "pg/execute/dump_load.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

constexpr size_t shared_max = 128;  // statements, of some kB each
constexpr size_t came_max = 1024;   // others, of which the hash is known

/// Reading it again would give the same: also no column takes its type from the first row.
bool is_reusable(const Statement& statement) {
  const auto& columns = statement.written.columns;
  return statement.kind >= sql::StatementKind::select && statement.kind <= sql::StatementKind::erase && statement.columns &&
         statement.columns->size() == columns.size() &&
         std::ranges::none_of(columns, [](const NamedKind& one) { return one.kind.type == oid::unknown; }) &&
         !depends_on_time(statement.text);
}

std::string unnamed_key(const std::vector<uint32_t>& types, std::string_view text) {
  return fmt::format("{}\xff{}", text, fmt::join(types, ","));  // no text has that byte
}

}  // namespace

/// nullptr: a number in it may mean something else than a parameter would.
std::shared_ptr<Statement> SharedStatements::make(const ParameterizedStatement& one) {
  auto made = planner_.read(one.text, std::vector<uint32_t>(one.numbers.size(), oid::int4)).value_or(nullptr);
  if (!made || !made->is_sql() || has_partial_index(*made->parsed(), *shared_schema_) || !planner_.describe(*made))
    return nullptr;
  const auto is_whole = [](uint32_t type) { return type == oid::int4 || type == oid::int8; };
  const bool whole = made->parameter_types.size() == one.numbers.size() && std::ranges::all_of(made->parameter_types, is_whole);
  return whole && made->unused_parameters == 0 ? std::move(made) : nullptr;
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
  const std::string key = unnamed_key(types, text);
  const auto found = shared_.find(key);
  if (found != shared_.end()) return found->second ? prepared_.keep("", found->second) : planner_.prepare("", types, text);
  if (auto prepared = planner_.prepare("", types, text); !prepared || !repeats(key)) return prepared;
  const std::shared_ptr<Statement>& made = **prepared_.find("");
  shared_.emplace(key, is_reusable(*made) ? made : nullptr);
  return {};
}

std::shared_ptr<Statement> SharedStatements::peek_unnamed(const std::vector<uint32_t>& types, std::string_view text) const {
  const auto found = shared_.find(unnamed_key(types, text));
  return found != shared_.end() ? found->second : nullptr;
}

std::shared_ptr<Statement> SharedStatements::find(std::string_view text, std::vector<sql::Parameter>& values) {
  const auto one = transaction_.has_failed() ? std::nullopt : lifted(text);
  if (!one || !catch_up(text)) return nullptr;
  auto found = shared_.find(one->text);
  if (found == shared_.end()) {
    if (loads_dump(state_.settings) || !repeats(one->text)) return nullptr;
    found = shared_.emplace(one->text, make(*one)).first;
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
