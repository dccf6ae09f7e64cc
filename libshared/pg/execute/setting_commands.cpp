#include "pg/execute/setting_commands.hpp"

#include <algorithm>

#include "pg/define/refusals.hpp"

namespace ddb::pg {

using define::must;

namespace {

/// Rows of texts.
Tag give_texts(sql::RowSink& rows, const std::vector<std::string>& names, const std::vector<std::vector<std::string>>& table) {
  std::vector<sql::ColumnInfo> columns;
  for (const auto& name : names) columns.push_back({name, "text"});
  must(rows.columns(columns));
  for (const auto& row : table) must(rows.row(std::vector<sql::ValueView>(row.begin(), row.end())));
  return "SHOW";
}

}  // namespace

std::string shown_setting(const Settings& settings, const std::string& name) {
  const auto all = settings.all();
  const auto known = std::ranges::find_if(all, [&](const auto& one) { return sql::equal_nocase(one.name, name); });
  return known == all.end() ? sql::to_lower(name) : std::string{known->name};
}

Tag SettingCommands::set(const SetCommand& command, bool alone) {
  if (!alone) transaction_.before_setting(command.name);
  if (command.local && !alone) must(transaction_.begin_implicit());
  if (command.local && !transaction_.is_open())
    notices_.notice(Severity::warning, "25P01", "SET LOCAL can only be used in transaction blocks");
  must(connection_.change_setting(command, transaction_.is_open()));
  must(connection_.isolate());
  return "SET";
}

Tag SettingCommands::set_transaction(const SetTransactionCommand& command) {
  const auto& [read_only, isolation, deferrable] = command.modes;
  if (!command.session) {
    if (!transaction_.in_block())
      return notices_.notice(Severity::warning, "25P01", "SET TRANSACTION can only be used in transaction blocks"), "SET";
    must(command.snapshot ? transaction_.import_snapshot(*command.snapshot) : transaction_.apply(command.modes));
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
  if (command.names.empty()) must(connection_->defer_constraints(command.defer));
  for (const std::string& name : command.names) must(connection_->defer_constraint(name, command.defer));
  return "SET CONSTRAINTS";
}

Tag SettingCommands::reset(const ResetCommand& command, bool alone) {
  if (!alone) transaction_.before_setting(command.name);
  if (sql::equal_nocase(command.name, "all")) settings_.reset_all("role");
  else must(settings_.reset(command.name));
  return "RESET";
}

Tag SettingCommands::show(const ShowCommand& command, Receiver& rows) {
  if (sql::equal_nocase(command.name, "ddb.seen")) must(connection_.learn_seen());
  if (sql::equal_nocase(command.name, "all")) {
    std::vector<std::vector<std::string>> all;
    for (const auto& [name, value] : settings_.all()) all.push_back({name, value, ""});
    return give_texts(rows, {"name", "setting", "description"}, all);
  }
  const auto value = settings_.get(command.name);
  if (!value) return refuse("42704", "unrecognized configuration parameter \"" + command.name + "\"");
  return give_texts(rows, {shown_setting(settings_, command.name)}, {{*value}});
}

}  // namespace ddb::pg
