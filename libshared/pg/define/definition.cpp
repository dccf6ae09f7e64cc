#include "pg/define/definition.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "pg/define/alter_table.hpp"
#include "pg/define/definition_readers.hpp"
#include "pg/parse/source_text.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::define {

namespace {

[[noreturn]] void no_such_partitions(const std::string& what) {
  unsupported(what, "leave the table whole: ddb divides every table into ranges by its primary key");
}

std::vector<PartitionBound::Value> written_values(const Node& values, size_t offset, const DefinitionSource& source) {
  using Kind = PartitionBound::Value::Kind;
  std::vector<PartitionBound::Value> out;
  for (const DefinitionSource::Part part : source.list_at(offset)) {
    const std::string_view word = values.at(out.size())["fields"].back().text();
    if (word == "minvalue" || word == "maxvalue") out.push_back({word == "minvalue" ? Kind::minimum : Kind::maximum});
    else out.push_back({Kind::given, source.text(part)});
  }
  return out;
}

PartitionBound written_bound(const Node& bound, const DefinitionSource& source) {
  const std::string_view strategy = bound["strategy"].text();
  if (strategy == "h") no_such_partitions("a hash partition");
  if (strategy == "l") return PartitionBound{.listed = written_values(bound["listdatums"], bound.offset(), source)};
  if (strategy != "r") return PartitionBound{};
  return PartitionBound{.from = written_values(bound["lowerdatums"], bound.offset(), source),
                        .to = written_values(bound["upperdatums"], source.behind_list(bound.offset()), source)};
}

/// Of a CreateStmt that is partitioned, or a partition.
Definition new_table(const Text& text, const Node& root) {
  if (root["partspec"] && root["partbound"]) no_such_partitions("a partition that has partitions");
  if (text.is_temporary(root["relation"])) no_such_partitions("partitioning a temporary table");
  root["partspec"].skip(), root["partbound"].skip();
  const std::string name =
      text.new_name(root["partbound"] ? sql::ObjectKind::partition : sql::ObjectKind::table, root["relation"]);
  return {.tag = "CREATE TABLE", .object = name, .created = name, .if_not_exists = bool{root["if_not_exists"]}};
}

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
Definition written_policy(const Node& statement, const DefinitionSource& source) {
  const bool creates = statement.is("CreatePolicyStmt");
  sql::Policy policy{.name = std::string{statement["policy_name"].text()},
                     .command = std::string{statement["cmd_name"].text()},
                     .permissive = static_cast<bool>(statement["permissive"])};
  for (const Node& role : statement["roles"])
    policy.roles.emplace_back(role["roletype"].text() == "ROLESPEC_PUBLIC" ? "public" : role["rolename"].text());
  if (statement["qual"]) policy.visible = source.text(source.enclosed(statement["qual"]));
  if (statement["with_check"]) policy.check = source.text(source.enclosed(statement["with_check"]));
  return {creates ? "CREATE POLICY" : "ALTER POLICY",
          source.existing(statement["table"]),
          {ChangePolicy{creates ? ChangePolicy::Kind::create : ChangePolicy::Kind::alter, std::move(policy)}}};
}

Definition dropped_policy(const Node& drop, const DefinitionSource& source) {
  const Node& names = drop["objects"].at(0);  // [schema,] table, policy
  const bool if_exists = static_cast<bool>(drop["missing_ok"]);
  return {"DROP POLICY",
          source.existing(names.at(names.size() - 3).text(), names.at(names.size() - 2).text()),
          {ChangePolicy{ChangePolicy::Kind::drop, {std::string{names.back().text()}}, {}, if_exists}},
          if_exists};
}

}  // namespace

Definition partitioned_table(const Text& text, const Node& root, CreateCommand plain) {
  Definition out = new_table(text, root);
  const Node& partitioning = root["partspec"];
  const std::string strategy = sql::to_lower(partitioning["strategy"].text());
  if (strategy == "hash") no_such_partitions("PARTITION BY HASH");
  if (strategy != "list" && strategy != "range") stop("22023", "unrecognized partitioning strategy \"" + strategy + "\"");
  PartitionKey key{{.list = strategy == "list"}};
  for (const Node& part : partitioning["partParams"]) {
    if (part["expr"] || part["collation"] || part["opclass"])
      no_such_partitions("an expression, collation or operator class in a partition key");
    key.columns.emplace_back(part["name"].text());
  }
  out.steps.emplace_back(PlainStep{std::move(plain)});
  out.steps.emplace_back(PartitionBy{std::move(key)});
  return out;
}

Definition partition_of(const Text& text, const Node& root) {
  Definition out = new_table(text, root);
  out.object = text.existing(root["inhRelations"].at(0));
  out.steps.emplace_back(AddPartition{.name = out.created, .bound = written_bound(root["partbound"], text)});
  TableChanges changes{text.schema(), out.created, false};
  changes.table.columns = table_named(text.schema(), out.object).columns;
  for (const Node& element : root["tableElts"]) {
    if (element.is("ColumnDef"))
      stop("0A000", "options of a partition's own columns are not supported", "write a constraint of the table instead");
    changes.add({&text, &element});
  }
  if (root["tableElts"]) out.steps.emplace_back(PlainStep{changes.take()});
  return out;
}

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
  if (kind == "AT_EnableTrig" || kind == "AT_DisableTrig")
    return change.skip(), SwitchTrigger{std::string{change["name"].text()}, kind == "AT_DisableTrig"};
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
          {ChangePolicy{ChangePolicy::Kind::rename, {std::string{root["subname"].text()}}, std::string{root["newname"].text()}}}};
}

}  // namespace ddb::pg::define
