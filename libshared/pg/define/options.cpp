// Options of tables and columns, in WITH (...) and SET (...). ddb accepts all of them, but only its own have an effect.
#include "pg/define/options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/parse/group_request.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

/// PostgreSQL 15 documentation, CREATE TABLE, "Storage Parameters".
bool only_tunes_storage(const Node& option) {
  static constexpr std::array<std::string_view, 7> beginnings{
      "autovacuum_", "log_autovacuum_", "vacuum_", "fillfactor", "toast_tuple_target", "parallel_workers", "user_catalog_table"};
  static constexpr std::array<std::string_view, 4> off{"false", "off", "no", "0"};
  const std::string_view name = option["defname"].text(), space = option["defnamespace"].text();
  if (!space.empty() && space != "toast") return false;
  if (name == "oids") {
    const Node& value = option["arg"];
    const std::string said = sql::to_lower(value["names"] ? value["names"].back().text() : value.text());
    return std::ranges::count(off, said) > 0 || (value.is("Integer") && value.number() == 0);
  }
  return std::ranges::any_of(beginnings, [&](std::string_view beginning) { return name.starts_with(beginning); });
}

}  // namespace

std::vector<std::string> ignored_options(const Node& root) {
  std::vector<std::string> warnings;
  const auto look_at = [&](const Node& options) {
    for (const Node& option : options) {
      if (only_tunes_storage(option)) continue;
      const std::string_view name = option["defname"].text(), space = option["defnamespace"].text();
      warnings.push_back(
          fmt::format("option {}{}{} has no effect in ddb{}", space, space.empty() ? "" : ".", name,
                      name.starts_with("ttl") ? ": rows do not expire, so delete them by a scheduled statement" : ""));
    }
  };
  if (root.is("CreateStmt")) look_at(root["options"]);
  if (root.is("CreateTableAsStmt")) look_at(root["into"]["options"]);
  for (const Node& change : root["cmds"])
    if (change["subtype"].text() == "AT_SetRelOptions") look_at(change["def"]);
  return warnings;
}

std::vector<std::string> own_options(const std::string& table, const Node& change) {
  const std::string column{change["name"].text()};
  const bool resets = change["subtype"].text() == "AT_ResetOptions";
  const auto is_awaits = [](const Node& option) {
    return option["defnamespace"].text() == "ddb" && option["defname"].text() == "expire_awaits";
  };
  std::string awaiting;
  for (const Node& option : change["def"])
    if (is_awaits(option)) awaiting = fmt::format(" awaiting {}", option["arg"].text());
  std::vector<std::string> out;
  for (const Node& option : change["def"]) {
    if (option["defnamespace"].text() != "ddb" || is_awaits(option)) continue;
    using Action = sql::GroupRequest::Action;
    const std::string name{option["defname"].text()}, value{option["arg"].text()};
    const Action action = resets || (name == "spread" && value == "false") ? Action::ungroup
                          : name == "spread"                               ? Action::spread
                                                                           : Action::group;
    if (name == "table_group" || name == "spread") out.push_back(sql::GroupRequest{action, value, {{table, column}}}.text());
    else if (name != "expire_after")
      stop("22023", "unrecognized parameter \"ddb." + name + "\"", "ddb has expire_after, table_group and spread");
    else
      out.push_back(fmt::format("ALTER TABLE {} ALTER COLUMN {} EXPIRE {}", sql::quote_name(table), sql::quote_name(column),
                                resets ? "NEVER" : "AFTER " + sql::quote_text(value + awaiting)));
  }
  if (out.empty() && !awaiting.empty()) stop("22023", "parameter \"ddb.expire_awaits\" needs \"ddb.expire_after\" beside it");
  return out;
}

}  // namespace ddb::pg::define
