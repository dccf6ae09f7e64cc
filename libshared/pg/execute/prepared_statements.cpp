#include "pg/execute/prepared_statements.hpp"

namespace ddb::pg {

SqlResult<void> PreparedStatements::check_free(const std::string& name) const {
  if (name.empty() || !statements_.contains(name)) return {};
  return refuse("42P05", "prepared statement \"" + name + "\" already exists");
}

SqlResult<std::shared_ptr<Statement>*> PreparedStatements::find(const std::string& name) {
  const auto found = statements_.find(name);
  if (found != statements_.end()) return &found->second;
  return refuse(
      "26000", name.empty() ? "unnamed prepared statement does not exist" : "prepared statement \"" + name + "\" does not exist");
}

Statement& PreparedStatements::meant(Statement& statement) {
  if (statement.shown) return *statement.shown;
  const auto* execute = std::get_if<ExecuteCommand>(&statement.command);
  const auto found = execute == nullptr || !execute->head.empty() ? statements_.end() : statements_.find(execute->name);
  return found == statements_.end() ? statement : *found->second;
}

std::vector<Prepared> PreparedStatements::list() const {
  std::vector<Prepared> out;
  for (const auto& [name, statement] : statements_) {
    if (name.empty()) continue;
    out.push_back({.name = name, .statement = statement->text, .parameter_types = statement->parameter_types});
    if (sources_.contains(name)) out.back().statement = sources_.at(name), out.back().by_sql = true;
  }
  return out;
}

SqlResult<void> PreparedStatements::keep(const std::string& name, std::shared_ptr<Statement> statement) {
  if (bytes_ + statement->text.size() > statements_bytes_max)
    return refuse("53000", "the prepared statements of this connection take more than 64 MB", "close some");
  constexpr size_t bytes_with_trees_max = 8 << 10;  // the limit above counts only texts
  if (!name.empty() && statement->text.size() > bytes_with_trees_max) statement->drop_trees();
  auto& slot = statements_[name];
  if (slot) bytes_ -= slot->text.size();
  slot = std::move(statement);
  bytes_ += slot->text.size();
  return {};
}

void PreparedStatements::erase(const std::string& name) {
  const auto found = statements_.find(name);
  if (found == statements_.end()) return;
  bytes_ -= found->second->text.size();
  sources_.erase(name);
  statements_.erase(found);
}

}  // namespace ddb::pg
