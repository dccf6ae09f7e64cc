#include "pg/define/ignored_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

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

}  // namespace ddb::pg::define
