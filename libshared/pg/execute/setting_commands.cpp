#include "pg/execute/setting_commands.hpp"

#include <algorithm>

#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

/// Rows of texts.
SqlResult<void> give_texts(sql::RowSink& rows, const std::vector<std::string>& names,
                           const std::vector<std::vector<std::string>>& table) {
  std::vector<sql::ColumnInfo> columns;
  for (const auto& name : names) columns.push_back({name, "text"});
  Result<void> taken = rows.columns(columns);
  for (size_t i = 0; taken && i < table.size(); ++i)
    taken = rows.row(std::vector<sql::ValueView>(table[i].begin(), table[i].end()));
  return taken ? SqlResult<void>{} : std::unexpected(sql::to_sql_error(taken.error()));
}

}  // namespace

std::string shown_setting(const Settings& settings, const std::string& name) {
  const auto all = settings.all();
  const auto known = std::ranges::find_if(all, [&](const auto& one) { return sql::equal_nocase(one.name, name); });
  return known == all.end() ? sql::to_lower(name) : std::string{known->name};
}

Tag SettingCommands::set(const SetCommand& command, bool alone) {
  if (auto begun = command.local && !alone ? transaction_.begin_implicit() : SqlResult<void>{}; !begun)
    return std::unexpected(begun.error());
  if (command.local && !transaction_.is_open())
    notices_.notice(Severity::warning, "25P01", "SET LOCAL can only be used in transaction blocks");
  if (auto done = connection_.change_setting(command, transaction_.is_open()); !done) return std::unexpected(done.error());
  if (auto isolated = connection_.isolate(); !isolated) return std::unexpected(isolated.error());
  return "SET";
}

Tag SettingCommands::set_transaction(const SetTransactionCommand& command) {
  const auto& [read_only, isolation, deferrable] = command.modes;
  if (!command.session) {
    if (!transaction_.in_block())
      return notices_.notice(Severity::warning, "25P01", "SET TRANSACTION can only be used in transaction blocks"), "SET";
    if (auto applied = command.snapshot ? transaction_.import_snapshot(*command.snapshot) : transaction_.apply(command.modes);
        !applied)
      return std::unexpected(applied.error());
    return "SET";
  }
  if (read_only) (void)settings_.set("default_transaction_read_only", *read_only ? "on" : "off");
  if (!isolation.empty()) (void)settings_.set("default_transaction_isolation", isolation);
  return "SET";
}

Tag SettingCommands::set_constraints(const ConstraintsCommand& command) {
  if (!transaction_.is_open())
    return notices_.notice(Severity::warning, "25P01", "SET CONSTRAINTS can only be used in transaction blocks"),
           "SET CONSTRAINTS";
  auto checked = command.names.empty() ? connection_->defer_constraints(command.defer) : SqlResult<void>{};
  for (size_t i = 0; checked && i < command.names.size(); ++i)
    checked = connection_->defer_constraint(command.names[i], command.defer);
  return checked ? Tag{"SET CONSTRAINTS"} : std::unexpected(checked.error());
}

Tag SettingCommands::reset(const ResetCommand& command) {
  if (sql::equal_nocase(command.name, "all")) return settings_.reset_all("role"), "RESET";
  const auto done = settings_.reset(command.name);
  return done ? Tag{"RESET"} : std::unexpected(done.error());
}

Tag SettingCommands::show(const ShowCommand& command, Receiver& rows) {
  if (sql::equal_nocase(command.name, "ddb.seen")) {
    if (auto learnt = connection_.learn_seen(); !learnt) return std::unexpected(learnt.error());
  }
  if (sql::equal_nocase(command.name, "all")) {
    std::vector<std::vector<std::string>> all;
    for (const auto& [name, value] : settings_.all()) all.push_back({name, value, ""});
    const auto given = give_texts(rows, {"name", "setting", "description"}, all);
    return given ? Tag{"SHOW"} : std::unexpected(given.error());
  }
  const auto value = settings_.get(command.name);
  if (!value) return refuse("42704", "unrecognized configuration parameter \"" + command.name + "\"");
  const auto given = give_texts(rows, {shown_setting(settings_, command.name)}, {{*value}});
  return given ? Tag{"SHOW"} : std::unexpected(given.error());
}

}  // namespace ddb::pg
