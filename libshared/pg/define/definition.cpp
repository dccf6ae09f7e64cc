#include "pg/define/definition.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using ReadDefinition = SqlResult<std::optional<Definition>>;

std::unexpected<SqlError> no_such_partitions(const std::string& what) {
  return refuse("0A000", what + " is not supported",
                "leave the table whole: ddb divides every table into ranges by its primary key");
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

SqlResult<PartitionBound> written_bound(const Node& bound, const DefinitionSource& source) {
  const std::string_view strategy = bound["strategy"].text();
  if (strategy == "h") return no_such_partitions("a hash partition");
  if (strategy == "l") return PartitionBound{.listed = written_values(bound["listdatums"], bound.offset(), source)};
  if (strategy != "r") return PartitionBound{};
  return PartitionBound{.from = written_values(bound["lowerdatums"], bound.offset(), source),
                        .to = written_values(bound["upperdatums"], source.behind_list(bound.offset()), source)};
}

ReadDefinition partitioned_table(const Node& create, Definition out, const DefinitionSource& source) {
  const Node& partitioning = create["partspec"];
  const std::string strategy = sql::to_lower(partitioning["strategy"].text());
  if (strategy == "hash") return no_such_partitions("PARTITION BY HASH");
  if (strategy != "list" && strategy != "range")
    return refuse("22023", "unrecognized partitioning strategy \"" + strategy + "\"");
  PartitionKey key{.list = strategy == "list", .columns = {}};
  for (const Node& part : partitioning["partParams"]) {
    if (part["expr"] || part["collation"] || part["opclass"])
      return no_such_partitions("an expression, collation or operator class in a partition key");
    key.columns.emplace_back(part["name"].text());
  }
  const size_t begin = partitioning.offset();
  out.object = out.created;
  out.steps.emplace_back(
      PlainStep{source.text({0, begin}) + source.text({source.behind_list(begin), source.statement().size()})});
  out.steps.emplace_back(PartitionBy{std::move(key)});
  return out;
}

ReadDefinition created_table(const Node& create, const DefinitionSource& source) {
  const Node& relation = create["relation"];
  if (!create["partspec"] && !create["partbound"]) {
    if (create["inhRelations"]) return refuse("0A000", "INHERITS is not supported", "LIKE copies the columns of a table");
    return std::nullopt;
  }
  if (create["partspec"] && create["partbound"]) return no_such_partitions("a partition that has partitions");
  if (relation["relpersistence"].text() == "t") return no_such_partitions("partitioning a temporary table");
  auto name = source.created(relation);
  if (!name) return std::unexpected(name.error());
  Definition out{
      .tag = "CREATE TABLE", .object = {}, .created = *name, .if_not_exists = static_cast<bool>(create["if_not_exists"])};
  if (create["partspec"]) return partitioned_table(create, std::move(out), source);
  auto bound = written_bound(create["partbound"], source);
  if (!bound) return std::unexpected(bound.error());
  const Node &parent = create["inhRelations"].at(0), &elements = create["tableElts"];
  out.object = source.existing(parent);
  out.steps.emplace_back(AddPartition{.name = *name, .bound = *std::move(bound)});
  if (std::ranges::any_of(elements, [](const Node& one) { return one.is("ColumnDef"); }))
    return refuse("0A000", "options of a partition's own columns are not supported", "write a constraint of the table instead");
  const std::string alter = "ALTER TABLE " + source.text({relation.offset(), source.behind_name(relation.offset())}) + " ADD ";
  for (const DefinitionSource::Part part : elements ? source.list_at(parent.offset()) : std::vector<DefinitionSource::Part>{})
    out.steps.emplace_back(PlainStep{alter + source.text(part)});
  return out;
}

std::optional<Definition::Step> changed_attribute(const Node& change, DefinitionSource::Part part,
                                                  const DefinitionSource& source) {
  using Kind = ChangeAttribute::Kind;
  const std::string_view kind = change["subtype"].text();
  const Node& column = change["def"];
  if (kind == "AT_DropColumn")
    return ChangeAttribute{Kind::drop, std::string{change["name"].text()}, {}, static_cast<bool>(change["missing_ok"])};
  const size_t begin = column["typeName"].offset();
  const size_t end =
      std::min({part.end, source.find(begin, "COLLATE"), source.find(begin, "CASCADE"), source.find(begin, "RESTRICT")});
  std::string type = source.text({begin, end});
  type.resize(type.find_last_not_of(" \t\r\n") + 1);
  if (kind == "AT_AddColumn") return ChangeAttribute{Kind::add, std::string{column["colname"].text()}, type};
  return ChangeAttribute{Kind::retype, std::string{change["name"].text()}, type};
}

/// One change of ALTER TABLE or ALTER INDEX; nullopt: another kind.
SqlResult<std::optional<Definition::Step>> changed_table(const Node& change, bool of_index, const DefinitionSource& source) {
  const std::string_view kind = change["subtype"].text();
  if (kind.ends_with("RowSecurity"))
    return SwitchRowSecurity{.of_force = kind.contains("Force"),
                             .on = kind == "AT_EnableRowSecurity" || kind == "AT_ForceRowSecurity"};
  if (kind != "AT_AttachPartition" && kind != "AT_DetachPartition") return std::nullopt;
  const std::string name = source.existing(change["def"]["name"]);
  if (of_index) return AttachIndex{name};
  if (kind == "AT_DetachPartition") return DetachPartition{name};
  auto bound = written_bound(change["def"]["bound"], source);
  if (!bound) return std::unexpected(bound.error());
  return AddPartition{.name = name, .bound = *std::move(bound), .attaches = true};
}

ReadDefinition altered_object(const Node& alter, const DefinitionSource& source) {
  const std::string_view kind = alter["objtype"].text();
  const bool of_type = kind == "OBJECT_TYPE", of_index = kind == "OBJECT_INDEX";
  const Node& changes = alter["cmds"];
  const size_t behind = source.behind_name(alter["relation"].offset());
  const auto parts = source.items(behind);
  if ((!of_type && !of_index && kind != "OBJECT_TABLE") || parts.size() != changes.size()) return std::nullopt;
  Definition out{.tag = of_type    ? "ALTER TYPE"
                        : of_index ? "ALTER INDEX"
                                   : "ALTER TABLE",
                 .object = source.existing(alter["relation"]),
                 .if_exists = alter["missing_ok"] && !of_index};
  bool own = false;
  for (size_t i = 0; i < parts.size(); ++i) {
    auto step = of_type ? changed_attribute(changes.at(i), parts[i], source) : changed_table(changes.at(i), of_index, source);
    if (!step) return std::unexpected(step.error());
    own = own || step->has_value();
    out.steps.push_back(step->value_or(PlainStep{source.text({0, behind}) + " " + source.text(parts[i])}));
  }
  if (!own) return std::nullopt;
  return out;
}

/// CREATE or ALTER POLICY.
Definition written_policy(const Node& statement, const DefinitionSource& source) {
  const bool creates = statement.is("CreatePolicyStmt");
  sql::Policy policy{.name = std::string{statement["policy_name"].text()},
                     .command = std::string{statement["cmd_name"].text()},
                     .permissive = static_cast<bool>(statement["permissive"])};
  for (const Node& role : statement["roles"])
    policy.roles.emplace_back(role["roletype"].text() == "ROLESPEC_PUBLIC" ? "public" : role["rolename"].text());
  const auto behind = [&](std::string_view word) {
    return source.text(source.list_at(source.find(statement["table"].offset(), word)).at(0));
  };
  if (statement["qual"]) policy.visible = behind("USING");
  if (statement["with_check"]) policy.check = behind("CHECK");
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

SqlResult<std::optional<Definition>> read_definition(const Node& root, const DefinitionSource& source) {
  if (root.is("CreateStmt")) return created_table(root, source);
  if (root.is("AlterTableStmt")) return altered_object(root, source);
  if (root.is("CreatePolicyStmt") || root.is("AlterPolicyStmt")) return written_policy(root, source);
  if (root["removeType"].text() == "OBJECT_POLICY") return dropped_policy(root, source);
  if (root["renameType"].text() != "OBJECT_POLICY") return std::nullopt;
  return Definition{
      "ALTER POLICY",
      source.existing(root["relation"]),
      {ChangePolicy{ChangePolicy::Kind::rename, {std::string{root["subname"].text()}}, std::string{root["newname"].text()}}}};
}

}  // namespace ddb::pg
