// Statements that only name relations: DROP, RENAME, SET SCHEMA, TRUNCATE and COMMENT.
#include "pg/define/objects.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/definition.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/targets.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"

namespace ddb::pg::define {

namespace {

/// "TABLE", of OBJECT_TABLE.
std::string object_kind(const Node& type) { return std::string{type.text().substr(std::string_view{"OBJECT_"}.size())}; }

bool is_relation_kind(std::string_view kind) {
  return kind == "TABLE" || kind == "VIEW" || kind == "MATVIEW" || kind == "INDEX" || kind == "SEQUENCE";
}

/// A constraint that was given no name is called after its table. These changes store those names, which a renamed table keeps.
std::vector<AlterCommand::Action> fixing_names(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const table = schema.find_table(name);
  if (table == nullptr || table->id >= temporary_ids || table->text || schema.find_view(name) != nullptr) return {};
  std::vector<sql::NamedConstraint> all = sql::named_constraints(*table, sql::foreign_keys(schema, *table));
  all.push_back({table->name + "_pkey", sql::key_constraint(*table, table->name + "_pkey")});
  std::vector<AlterCommand::Action> out;
  for (const auto& [constraint, declared] : all)
    if (declared != nullptr && declared->name.empty())
      out.push_back(
          {.sql = fmt::format("ALTER TABLE {0} RENAME CONSTRAINT {1} TO {1}", sql::quote_name(name), sql::quote_name(constraint)),
           .column = {}});
  return out;
}

/// Whether the name is that of an object that is no relation. 42809: it is a composite type, which is a relation too.
bool names_no_relation(const sql::Schema& schema, const std::string& name, const std::string& wanted) {
  const sql::SchemaObject* const view = schema.find_object(name);
  const sql::ObjectKind kind = view == nullptr ? sql::ObjectKind::view : view->kind();
  if (kind == sql::ObjectKind::composite)
    stop("42809", fmt::format("\"{}\" is not a {}", name, sql::to_lower(wanted)), "it is a type");
  if (kind == sql::ObjectKind::routine) return Routine::of(*view).has_value();  // DROP FUNCTION cannot find an unreadable one
  return view != nullptr && sql::is_hidden_object(*view);
}

/// The index of a primary key is no object to SQL. nullopt: no key has this name.
std::optional<Command> renamed_key(const sql::Schema& schema, const std::string& index, const std::string& wanted) {
  for (const auto& [id, table] : schema.tables) {
    if (id >= temporary_ids || schema.find_view(table.name) != nullptr || table.primary_key.empty()) continue;
    for (const std::string_view name : {std::string_view{index}, place_of(schema, index).name})
      if (beside(schema, table.name, place_of(schema, index).name) == index && sql::key_constraint(table, name) != nullptr)
        return ScriptCommand{"ALTER INDEX",
                             {fmt::format("ALTER TABLE {} RENAME CONSTRAINT {} TO {}", sql::quote_name(table.name),
                                          sql::quote_name(name), sql::quote_name(wanted))}};
  }
  return std::nullopt;
}

/// nullptr: no user has made such a view, type or schema.
const sql::SchemaObject* commented_object(const Text& text, const std::string& kind, const Node& object) {
  if (kind == "SCHEMA") return find_namespace(text.schema(), object.text());
  if (kind != "VIEW" && kind != "TYPE" && kind != "DOMAIN") return nullptr;
  const sql::SchemaObject* const view = text.schema().find_object(text.named(kind == "VIEW" ? object : object["names"]));
  if (view == nullptr) return nullptr;
  return (kind == "VIEW" ? view->kind() == sql::ObjectKind::view : is_type_kind(view->kind())) ? view : nullptr;
}

/// Stops if the object of a COMMENT does not exist. The schema lacks those of the system, and most parts of temporary tables.
void check_commented_exists(const Text& text, const std::string& kind, const Node& object) {
  const sql::Schema& schema = text.schema();
  const auto is_of_system = [](std::string_view name) { return name.starts_with("pg_") || name == "information_schema"; };
  if (kind == "SCHEMA") {
    const std::string name{object.text()};
    if (name != "public" && !is_of_system(name) && find_namespace(schema, name) == nullptr)
      stop("3F000", is_missing("schema", name));
    return;
  }
  const bool is_type = kind == "TYPE" || kind == "DOMAIN", is_part = kind == "TRIGGER" || kind == "RULE" || kind == "POLICY";
  if (!is_type && !is_part && kind != "VIEW" && kind != "MATVIEW" && kind != "SEQUENCE") return;
  const Node& names = is_type ? object["names"] : object;
  if (is_of_system(names.at(0).text()) || (is_part && names.size() < 2)) return;
  const std::string own{names.back().text()}, stored = text.named(names, is_part ? 1 : 0);
  if (is_type && !has_relation(schema, stored) && type_of_cast(own) == oid::unknown) stop("42704", is_missing("type", own));
  if (is_type || sql::find_sequence(schema, sql::quote_name(stored))) return;
  if (!has_relation(schema, stored)) stop("42P01", is_missing("relation", stored));
  if (!is_part || has_temporary(schema, stored)) return;
  const auto is_it = [&](const sql::Trigger* one) { return one->identity.name == own; };
  const bool exists = kind == "POLICY"
                          ? std::ranges::contains(schema.policies_on(stored), own, &sql::Policy::name)
                          : std::ranges::any_of(kind == "RULE" ? schema.rules_of(stored) : schema.triggers_of(stored), is_it);
  if (!exists && own != "_RETURN") stop("42704", is_missing(sql::to_lower(kind) + " \"" + own + "\" for relation", stored));
}

}  // namespace

Command renamed_part(const std::string& table, const Node& root) {
  const std::string name{root["subname"].text()}, wanted{root["newname"].text()};
  const bool of_column = root["renameType"].text() != "OBJECT_TABCONSTRAINT";
  const std::string sql = of_column ? fmt::format("COLUMN {} TO {}", plain_name(name), plain_name(wanted))
                                    : fmt::format("CONSTRAINT {} TO {}", sql::quote_name(name), plain_name(wanted));
  return AlterCommand{table,
                      bool{root["missing_ok"]},
                      {{.sql = "ALTER TABLE " + sql::quote_name(table) + " RENAME " + sql,
                        .column = {},
                        .constraint = of_column ? "" : name,
                        .new_name = of_column ? "" : wanted,
                        .renamed = of_column ? name : "",
                        .renamed_to = of_column ? wanted : ""}}};
}

std::optional<Command> drop_relations(const Text& text, const Node& root) {
  const std::string kind = object_kind(root["removeType"]);
  if (!is_relation_kind(kind)) return std::nullopt;
  root.skip();
  DropCommand out{kind, {}, bool{root["missing_ok"]}, root["behavior"].text() == "DROP_CASCADE"};
  for (const Node& names : root["objects"]) {
    if (skips_object(root, names, text.reading())) continue;
    const sql::Index* const index = kind == "INDEX" ? text.schema().find_index(text.named(names)) : nullptr;
    if (index != nullptr && index->identity.kind == sql::ObjectKind::constraint &&
        !text.reading().strictness.allows(sql::Leniency::dropped_kind))
      stop(SqlState::dependent_objects_still_exist,
           fmt::format("cannot drop index {0} because constraint {0} requires it", index->identity.name),
           "use ALTER TABLE ... DROP CONSTRAINT");
    if (!names_no_relation(text.schema(), text.named(names), kind)) out.names.push_back(text.named(names));
    else if (!out.if_exists) stop("42P01", is_missing(sql::to_lower(kind), text.named(names)));
  }
  if (kind == "MATVIEW")
    return MaterializedCommand{
        .kind = MaterializedCommand::Kind::drop, .names = out.names, .conditional = out.if_exists, .cascades = out.cascades};
  return out;
}

std::optional<Command> rename_or_move(const Text& text, const Node& root) {
  const bool moves = root.is("AlterObjectSchemaStmt"), conditional = bool{root["missing_ok"]};
  const std::string kind = object_kind(root[moves ? "objectType" : "renameType"]);
  if (!is_relation_kind(kind) && kind != "COLUMN" && kind != "TABCONSTRAINT") return std::nullopt;
  root.skip();
  const std::string name = text.existing(root["relation"]);
  if (names_no_relation(text.schema(), name, "table")) stop("42P01", is_missing("relation", name));
  const sql::View* const view = text.schema().find_view(name);
  const std::string said = kind == "COLUMN" ? object_kind(root["relationType"]) : kind;
  const std::string tag = said == "MATVIEW" ? "ALTER MATERIALIZED VIEW" : "ALTER " + said;
  if (kind == "COLUMN" && view != nullptr && view->kind() == sql::ObjectKind::view)
    return as_command({tag, name, {RenameField{std::string{root["subname"].text()}, std::string{root["newname"].text()}}}});
  if (kind == "COLUMN") check_own_columns(text.schema(), name);
  if (!is_relation_kind(kind)) return renamed_part(name, root);
  if (kind == "VIEW" && has_temporary(text.schema(), name))
    unsupported("renaming a temporary view", 0, "drop it, and create it again");
  if (kind == "VIEW" ? text.schema().find_table(name) != nullptr
                     : kind == "MATVIEW" && has_relation(text.schema(), name) && find_query(text.schema(), name) == nullptr)
    stop("42809", fmt::format("\"{}\" is not a {}view", name, kind == "VIEW" ? "" : "materialized "));
  if (moves && has_temporary(text.schema(), name)) stop("0A000", "cannot move objects into or out of temporary schemas");
  if (moves && conditional && kind != "SEQUENCE" && !has_relation(text.schema(), name))
    return NoCommand{tag, is_missing("relation", name) + ", skipping"};
  const Place place = place_of(text.schema(), name);
  const sql::ObjectKind kept = view != nullptr ? view->kind() : sql::ObjectKind::unstated;
  const std::string wanted =
      text.new_name(moves ? text.new_identity(kept, root["newschema"].text(), place.name)
                          : sql::ObjectIdentity{kept, std::string{place.schema}, std::string{root["newname"].text()}});
  if (moves && wanted == name) {
    if (!conditional && !has_relation(text.schema(), name) && !sql::find_sequence(text.schema(), sql::quote_name(name)))
      stop("42P01", is_missing("relation", name));
    return NoCommand{tag};
  }
  if (kind == "VIEW" || (kind == "TABLE" && view != nullptr)) return as_command({tag, name, {RenameObject{wanted}}, conditional});
  if (kind == "INDEX" && text.schema().find_table_of_index(name) == nullptr)
    if (auto key = renamed_key(text.schema(), name, wanted)) return key;
  if ((kind == "INDEX" && text.schema().find_table(name) == nullptr) ||
      (!moves && text.schema().find_table_of_index(name) != nullptr))
    return RenameIndexCommand{name, wanted, conditional};
  if (const auto found = sql::find_sequence(text.schema(), sql::quote_name(name)))
    return SequenceCommand{name, false, conditional, {"ALTER " + kind, renamed_sequence(text.schema(), *found, wanted)}, wanted};
  std::string sql = "ALTER TABLE " + sql::quote_name(name) + " RENAME TO " + sql::quote_name(wanted);
  if (kind == "SEQUENCE") return SequenceCommand{name, false, conditional, {"ALTER SEQUENCE", {std::move(sql)}}, wanted};
  AlterCommand out{name, conditional, fixing_names(text.schema(), name)};
  out.actions.push_back({.sql = std::move(sql), .column = {}, .renamed_to = wanted});
  if (moves) return as_command({tag, name, {PlainStep{std::move(out)}, MoveParts{wanted}}, conditional});
  return kind == "TABLE" ? Command{std::move(out)} : as_command({tag, name, {PlainStep{std::move(out)}}});
}

Command truncate_tables(const Text& text, const Node& root) {
  TruncateCommand out{{}, bool{root["restart_seqs"]}, root["behavior"].text() == "DROP_CASCADE"};
  for (const Node& relation : root["relations"]) {
    const sql::Table* const table = text.schema().find_table(out.tables.emplace_back(text.existing(relation)));
    if (table != nullptr && !relation["inh"] && descriptor_of(*table).partition_key)
      stop("42809", "cannot truncate only a partitioned table");
  }
  return out;
}

/// Those on triggers and the like are not kept.
Command comment_on(const Text& text, const Node& root) {
  const std::string kind = object_kind(root["objtype"]);
  root.skip();
  const Node& names = root["object"];
  queries::check_unless_lenient(text.reading().strictness, sql::Leniency::discarded_comment,
                                [&] { check_commented_exists(text, kind, names); });
  if (kind == "TABCONSTRAINT")
    return as_command({"COMMENT",
                       text.named(names, 1),
                       {CommentOnConstraint{std::string{names.back().text()}, std::string{root["comment"].text()}}}});
  if (kind == "SEQUENCE") return comment_on_sequence(text.schema(), text.named(names), root["comment"].text());
  const std::string said = root["comment"] ? sql::quote_text(root["comment"].text()) : "NULL";
  const sql::Table* const indexed = kind == "INDEX" ? text.schema().find_table_of_index(text.named(names)) : nullptr;
  if (indexed != nullptr && indexed->id < temporary_ids && text.schema().find_view(indexed->name) == nullptr)
    return ScriptCommand{"COMMENT",
                         {fmt::format("ALTER TABLE {} ALTER INDEX {} COMMENT {}", sql::quote_name(indexed->name),
                                      sql::quote_name(text.named(names)), said)}};
  if (const sql::SchemaObject* const object = commented_object(text, kind, names))
    return as_command({"COMMENT", object->name, {SetComment{std::string{root["comment"].text()}}}});
  const bool is_materialized = kind == "MATVIEW" && find_query(text.schema(), text.named(names)) != nullptr;
  if (kind != "TABLE" && kind != "COLUMN" && !is_materialized) return NoCommand{"COMMENT"};
  const bool of_column = kind == "COLUMN";
  if (of_column && names.size() < 2) stop("42601", "column name must be qualified");
  if (of_column && text.schema().find_object(text.named(names, 1)) != nullptr) return NoCommand{"COMMENT"};
  return ScriptCommand{"COMMENT",
                       {fmt::format("ALTER TABLE {} {}COMMENT {}", sql::quote_name(text.named(names, of_column ? 1 : 0)),
                                    of_column ? "ALTER COLUMN " + sql::quote_name(names.back().text()) + " " : "", said)}};
}

}  // namespace ddb::pg::define
