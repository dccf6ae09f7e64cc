// Transactions, settings, locks, notifications and upkeep.
#include <algorithm>

#include "pg/define/command_readers.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::commands {

namespace {

TransactionModes modes_of(const Node& options) {
  TransactionModes out;
  for (const Node& option : options) {
    const std::string_view name = option_name(option);
    const Node& value = option["arg"].at(0);
    if (name == "transaction_isolation") out.isolation = value.text();
    else (name == "transaction_read_only" ? out.read_only : out.deferrable) = value.text() == "1";
  }
  return out;
}

std::string changed_setting(const Node& node) {
  const std::string name = text_of(node, "name");
  return name == "timezone" ? "TimeZone" : name;
}

Command transaction(const Node& node, const Reading&) {
  const std::string_view kind = node["kind"].text();
  if (kind == "TRANS_STMT_BEGIN") return BeginCommand{"BEGIN", modes_of(node["options"])};
  if (kind == "TRANS_STMT_START") return BeginCommand{"START TRANSACTION", modes_of(node["options"])};
  if (kind.ends_with("_PREPARED"))
    stop("42704", "prepared transaction with identifier \"" + text_of(node, "gid") + "\" does not exist");
  if (kind == "TRANS_STMT_PREPARE") unsupported("a prepared transaction");
  return EndCommand{.commit = kind == "TRANS_STMT_COMMIT", .chain = says(node, "chain")};
}

Command show(const Node& node, const Reading&) { return ShowCommand{text_of(node, "name")}; }

Command discard(const Node& node, const Reading&) {
  const std::string what = text_of(node, "target").substr(std::string_view{"DISCARD_"}.size());
  return what == "PLANS" ? NoCommand{"DISCARD PLANS"} : Command{DiscardCommand{what == "ALL", what == "SEQUENCES"}};
}

Command set_constraints(const Node& node, const Reading&) {
  ConstraintsCommand out{.defer = says(node, "deferred")};
  for (const Node& name : node["constraints"]) out.names.push_back(text_of(name, "relname")), name.skip();
  return out;
}

Command lock(const Node& node, const Reading& reading) {
  LockCommand out{.tables = {}, .mode = static_cast<LockMode>(node["mode"].number() - 1), .waits = !node["nowait"]};
  for (const Node& table : node["relations"]) out.tables.push_back(existing_name(table, reading));
  return out;
}

Command listen(const Node& node, const Reading&) { return ListenCommand{text_of(node, "conditionname"), node.is("ListenStmt")}; }

Command notify(const Node& node, const Reading&) {
  return NotifyCommand{text_of(node, "conditionname"), text_of(node, "payload")};
}

Command upkeep(const Node& node, const Reading& reading) {
  node.skip();
  if (node.is("VacuumStmt")) {
    const auto analyzes = [](const Node& option) { return option["defname"].text() == "analyze"; };
    if (node["is_vacuumcmd"] && std::ranges::none_of(node["options"], analyzes)) return NoCommand{"VACUUM"};
    ScriptCommand out{node["is_vacuumcmd"] ? "VACUUM" : "ANALYZE", {}};
    if (node["rels"].size() == 0) out.statements.emplace_back("ANALYZE");
    for (const Node& named : node["rels"]) {  // temporary tables and catalogs have no statistics
      const sql::Table* const table = reading.schema.find_table(existing_name(named["relation"], reading));
      if (table != nullptr && table->id < temporary_ids) out.statements.push_back("ANALYZE main." + sql::quote_name(table->name));
    }
    return out;
  }
  return NoCommand{node.is("ClusterStmt") ? "CLUSTER" : "CHECKPOINT"};
}

/// Of a schema or a database, it is of all tables.
Command reindex(const Node& node, const Reading& reading) {
  node.skip();
  const std::string name = node["relation"] ? existing_name(node["relation"], reading) : "";
  return node["kind"].text() == "REINDEX_OBJECT_INDEX" ? ReindexCommand{.index = name} : ReindexCommand{.table = name};
}

}  // namespace

Command set(const Node& node, const Reading&) {
  const std::string_view kind = node["kind"].text();
  SetCommand out{.name = changed_setting(node), .value = {}, .local = says(node, "is_local")};
  if (kind == "VAR_RESET_ALL") return ResetCommand{"all"};
  if (kind == "VAR_RESET") return ResetCommand{out.name};
  if (kind == "VAR_SET_CURRENT") return NoCommand{"SET"};
  if (out.name == "TRANSACTION SNAPSHOT") return SetTransactionCommand{.modes = {}, .snapshot = setting_value(node)};
  if (kind == "VAR_SET_MULTI") return SetTransactionCommand{modes_of(node["args"]), out.name != "TRANSACTION"};
  if (kind == "VAR_SET_VALUE") out.value = setting_value(node);
  return out;
}

const CommandKinds session_commands{
    {{"TransactionStmt"}, {}, transaction},
    {{"VariableSetStmt"}, {}, set},
    {{"VariableShowStmt"}, {}, show},
    {{"DiscardStmt"}, {}, discard},
    {{"ConstraintsSetStmt"}, {}, set_constraints},
    {{"LockStmt"}, {}, lock},
    {{"ListenStmt", "UnlistenStmt"}, {}, listen},
    {{"NotifyStmt"}, {}, notify},
    {{"VacuumStmt", "ClusterStmt", "CheckPointStmt"}, {}, upkeep},
    {{"ReindexStmt"}, {}, reindex},
};

}  // namespace ddb::pg::commands
