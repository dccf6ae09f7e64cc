#include "pg/define/definition.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "pg/define/alter_table.hpp"
#include "pg/define/definition_readers.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/translate/fixed_moments.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

constexpr std::pair<std::string_view, sql::TriggerState> trigger_switches[]{
    {"AT_EnableTrig", sql::TriggerState::origin},         {"AT_DisableTrig", sql::TriggerState::disabled},
    {"AT_EnableTrigAll", sql::TriggerState::origin},      {"AT_DisableTrigAll", sql::TriggerState::disabled},
    {"AT_EnableTrigUser", sql::TriggerState::origin},     {"AT_DisableTrigUser", sql::TriggerState::disabled},
    {"AT_EnableReplicaTrig", sql::TriggerState::replica}, {"AT_EnableAlwaysTrig", sql::TriggerState::always}};

std::optional<Definition::Step> changed_attribute(const Node& change, const DefinitionSource& source) {
  using Kind = ChangeAttribute::Kind;
  const std::string_view kind = change["subtype"].text();
  const Node& column = change["def"];
  if (kind == "AT_DropColumn")
    return ChangeAttribute{Kind::drop, std::string{change["name"].text()}, {}, static_cast<bool>(change["missing_ok"])};
  const std::string type = source.text({column["typeName"].offset(), behind_type(source.statement(), column["typeName"])});
  if (kind == "AT_AddColumn") return ChangeAttribute{Kind::add, std::string{column["colname"].text()}, type};
  return ChangeAttribute{Kind::retype, std::string{change["name"].text()}, type};
}

/// CREATE or ALTER POLICY.
Definition written_policy(const Node& statement, const Text& source) {
  const sql::Table table = table_named(source.schema(), source.existing(statement["table"]));
  const auto condition = [&](const Node& node) {
    SourceEditor editor{source.statement()};
    fix_moments(source.reading(), node, table, {std::string{statement["table"]["relname"].text()}}, editor);
    return editor.enclosed_text(node);
  };
  const bool creates = statement.is("CreatePolicyStmt");
  sql::Policy policy{.name = std::string{statement["policy_name"].text()},
                     .command = std::string{statement["cmd_name"].text()},
                     .permissive = static_cast<bool>(statement["permissive"])};
  for (const Node& role : statement["roles"])
    policy.roles.emplace_back(role["roletype"].text() == "ROLESPEC_PUBLIC" ? "public" : role["rolename"].text());
  if (statement["qual"]) policy.visible = condition(statement["qual"]);
  if (statement["with_check"]) policy.check = condition(statement["with_check"]);
  return {creates ? "CREATE POLICY" : "ALTER POLICY",
          source.existing(statement["table"]),
          {ChangePolicy{creates ? ChangePolicy::Kind::create : ChangePolicy::Kind::alter, std::move(policy)}}};
}

Definition dropped_policy(const Node& drop, const DefinitionSource& source) {
  const Node& names = drop["objects"].at(0);  // [schema,] table, policy
  const bool if_exists = static_cast<bool>(drop["missing_ok"]);
  return {"DROP POLICY",
          source.existing(names.at(names.size() - 3).text(), names.at(names.size() - 2).text()),
          {ChangePolicy{ChangePolicy::Kind::drop, {.name = std::string{names.back().text()}}, {}, if_exists}},
          if_exists};
}

}  // namespace

std::optional<Definition::Step> own_step(const Text& text, const Node& root, const Node& change) {
  const std::string_view kind = change["subtype"].text(), object = root["objtype"].text();
  if (const Node& given = change["def"]; kind == "AT_AlterConstraint" || given["indexname"]) {
    change.skip();
    const std::string name{given["conname"].text()};
    const bool deferrable = bool{given["deferrable"]}, deferred = bool{given["initdeferred"]};
    if (kind == "AT_AlterConstraint") return DeferForeignKey{name, deferrable, deferred};
    return AdoptIndex{std::string{given["indexname"].text()}, name, given["contype"].text() == "CONSTR_PRIMARY", deferrable,
                      deferred};
  }
  if (const auto state = look_up(trigger_switches, kind))
    return change.skip(),
           SwitchTrigger{std::string{change["name"].text()}, *state, kind.ends_with("All"), !root["relation"]["inh"]};
  if (object != "OBJECT_TYPE" && !kind.ends_with("RowSecurity") && !kind.ends_with("tachPartition")) return std::nullopt;
  change.skip();
  if (object == "OBJECT_TYPE") return changed_attribute(change, text);
  if (kind.ends_with("RowSecurity"))
    return SwitchRowSecurity{.of_force = kind.contains("Force"),
                             .on = kind == "AT_EnableRowSecurity" || kind == "AT_ForceRowSecurity"};
  const std::string name = text.existing(change["def"]["name"]);
  if (object == "OBJECT_INDEX") return AttachIndex{name};
  if (kind == "AT_DetachPartition") return DetachPartition{name};
  return AddPartition{.name = name, .bound = written_bound(change["def"]["bound"], text), .attaches = true};
}

Definition policy_definition(const Text& text, const Node& root) {
  root.skip();
  if (root.is("DropStmt")) return dropped_policy(root, text);
  if (!root.is("RenameStmt")) return written_policy(root, text);
  return {"ALTER POLICY",
          text.existing(root["relation"]),
          {ChangePolicy{
              ChangePolicy::Kind::rename, {.name = std::string{root["subname"].text()}}, std::string{root["newname"].text()}}}};
}

}  // namespace ddb::pg::define
