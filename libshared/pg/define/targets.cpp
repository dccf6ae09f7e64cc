#include "pg/define/targets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/parse/layout.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::define {

namespace {

/// SQLite's clients keep the capitals of a name that has no double quotes in its definition. PostgreSQL would have folded those.
/// `declared`: the name as that definition writes it; empty: ddb has made it up.
bool is_other_case(std::string_view given, std::string_view actual, std::string_view declared) {
  if (given == actual || !sql::same_name(given, actual)) return false;
  return given != sql::to_lower(actual) || sql::unquote(declared) != actual || declared.starts_with('"');
}

bool creates_other_case(std::string_view given, std::string_view actual, std::string_view create) {
  if (!is_other_case(given, actual, "")) return false;  // spares the parser
  const sql::ParsedStatement s = sql::parse_statement(create);
  return is_other_case(given, actual, s.at(s.head.name.last - 1));
}

bool is_searched(std::string_view stored, const Reading& reading) {
  return !reading.path || std::ranges::count(*reading.path, place_of(reading.schema, stored).schema) > 0;
}

/// Whether a name without a schema can be the stored one of an object with another name, as "shop.item" is.
bool is_stored_name(std::string_view name, const sql::Schema& schema) { return place_of(schema, name).name != name; }

/// To PostgreSQL there is no "shop.item", so a script that drops it IF EXISTS does not mean shop.item.
bool is_only_stored_name(std::string_view name, const Reading& reading) {
  return is_stored_name(name, reading.schema) && DefinitionSource{"", reading.schema, reading.path}.existing("", name) == name;
}

bool near_miss(bool if_exists, SqlState sqlstate, const std::string& kind, std::string_view name, const std::string& other) {
  if (!if_exists) stop(sqlstate, is_missing(kind, std::string{name}), fmt::format("if you mean {}, write it so", other));
  return true;
}

/// The relation or type that only a query would take this name for; empty: none.
std::string nearly_named(std::string_view space, std::string_view name, const Reading& reading) {
  const sql::Schema& schema = reading.schema;
  const std::string stored = NameResolver{schema, reading.path}.relation(space, name);
  const std::string actual = sql::stored_spelling(schema, stored);
  if (actual.empty() && !sql::find_sequence(schema, sql::quote_name(stored))) return {};
  const bool is_found = !space.empty() || is_searched(actual.empty() ? stored : actual, reading) ||
                        (is_stored_name(name, schema) && reading.strictness.allows(sql::Leniency::inexact_name));
  return is_found && !has_other_case(schema, stored) ? "" : qualified_name(schema, actual.empty() ? stored : actual);
}

}  // namespace

bool skips_type(const Node& names, bool if_exists, const Reading& reading) {
  const std::string other = nearly_named(names.at(names.size() - 2).text(), names.back().text(), reading);
  return !other.empty() && near_miss(if_exists, "42704", "type", names.back().text(), other);
}

bool skips_routine(const Node& names, bool if_exists, const Reading& reading) {
  const std::string stored = routine_name(names, reading.schema, reading.path);
  const std::vector<queries::Callee> found = routines_named(names, reading.schema, reading.path);
  if (found.empty()) return false;
  if (std::ranges::count(found, stored, &queries::Callee::name) > 0 && (names.size() > 1 || is_searched(stored, reading)))
    return false;
  return near_miss(if_exists, "42883", "function", names.back().text(), qualified_name(reading.schema, found.front().name));
}

bool has_other_case(const sql::Schema& schema, const std::string& stored) {
  if (const sql::Table* const table = schema.find_table(stored)) return creates_other_case(stored, table->name, table->sql);
  if (const sql::SchemaObject* const view = schema.find_object(stored)) return creates_other_case(stored, view->name, view->sql);
  const sql::Table* const table = schema.find_table_of_index(stored);
  return table != nullptr && std::ranges::any_of(table->indexes, [&](const sql::Index& one) {
           return creates_other_case(stored, one.name, one.sql);
         });
}

const sql::SchemaObject* hidden_object_named(std::string_view space, std::string_view name, const Reading& reading) {
  const sql::SchemaObject* const object =
      reading.schema.find_object(NameResolver{reading.schema, reading.path}.relation(space, name));
  return object != nullptr && sql::is_hidden_object(*object) ? object : nullptr;
}

bool skips_relation(std::string_view space, std::string_view name, bool if_exists, const Reading& reading) {
  const sql::SchemaObject* const hidden = hidden_object_named(space, name, reading);
  if (hidden != nullptr && hidden->kind() != sql::ObjectKind::composite) {  // which is a relation to PostgreSQL
    if (!if_exists) stop("42P01", is_missing("relation", std::string{name}));
    return true;
  }
  const std::string other = nearly_named(space, name, reading);
  return !other.empty() && near_miss(if_exists, "42P01", "relation", name, other);
}

bool skips_object(const Node& drop, const Node& object, const Reading& reading) {
  const std::string_view kind = drop["removeType"].text();
  const bool if_exists = bool{drop["missing_ok"]};
  if (object["objname"]) return skips_routine(object["objname"], if_exists, reading);
  if (if_exists && object["names"].size() == 1 && is_only_stored_name(object["names"].back().text(), reading)) return true;
  if (object["names"]) return skips_type(object["names"], if_exists, reading);
  if (kind == "OBJECT_SCHEMA" || kind == "OBJECT_EXTENSION") return false;
  const bool is_of_table = kind == "OBJECT_TRIGGER" || kind == "OBJECT_RULE" || kind == "OBJECT_POLICY";
  const size_t last = object.size() - (is_of_table ? 2 : 1);
  if (if_exists && last == 0 && is_only_stored_name(object.at(last).text(), reading)) return true;
  const std::string other = nearly_named(object.at(last - 1).text(), object.at(last).text(), reading);
  return !other.empty() &&
         near_miss(if_exists, kind == "OBJECT_INDEX" ? "42704" : "42P01", "relation", object.at(last).text(), other);
}

bool skips_change(const Node& change, const std::string& relation, const sql::Schema& schema) {
  const bool renames = change.is("RenameStmt");
  const std::string_view kind = change[renames ? "renameType" : "subtype"].text(),
                         name = change[renames ? "subname" : "name"].text();
  if (name.empty() || kind == "OBJECT_POLICY") return false;
  const bool of_constraint = kind.ends_with("Constraint") || kind == "OBJECT_TABCONSTRAINT";
  const sql::Table* const table = schema.find_table(relation);
  std::string other;
  const auto compare = [&](std::string_view actual, std::string_view declared) {
    if (is_other_case(name, actual, declared)) other = sql::quote_name(actual);
  };
  if (table == nullptr) {
    const Composite type = Composite::find(schema, relation).value_or(Composite{});
    for (const auto& attribute : type.attributes) compare(attribute.name, "");
  } else if (of_constraint) {
    const sql::ParsedStatement s = sql::parse_statement(table->sql);
    compare(table->identity.name + "_pkey", "");
    for (const sql::Index& index : table->indexes)
      if (creates_other_case(name, index.identity.name, index.sql)) compare(index.identity.name, "");
    for (const sql::NamedConstraint& one : sql::named_constraints(*table, sql::foreign_keys(schema, *table)))
      compare(sql::name_within(*table, one.name), "");
    for (const size_t declared : descriptor_of(*table).constraint_names) {
      if (sql::same_name(s.name(declared), name) && !is_other_case(name, s.name(declared), s.at(declared))) return false;
      compare(s.name(declared), s.at(declared));
    }
  } else if (const sql::Column* const column = table->find_column(name)) {
    const sql::ParsedStatement s = sql::parse_statement(table->sql);
    compare(column->name, s.at(descriptor_of(*table).column(name).tokens.first));
  }
  if (other.empty()) return false;
  change.skip();
  return near_miss(!renames && change["missing_ok"], of_constraint ? "42704" : "42703", of_constraint ? "constraint" : "column",
                   name, other);
}

std::optional<Command> check_targets(const Node& root, const Reading& reading) {
  const auto skips = [&](const Node& relation) {
    return relation["relname"] &&
           skips_relation(relation["schemaname"].text(), relation["relname"].text(), bool{root["missing_ok"]}, reading);
  };
  bool is_skipped = false;
  if (root.is("DropStmt")) {
    is_skipped = std::ranges::all_of(root["objects"], [&](const Node& one) { return skips_object(root, one, reading); });
  } else if (root.is("TruncateStmt")) {
    is_skipped = std::ranges::any_of(root["relations"], skips);
  } else if (root.is("AlterEnumStmt")) {
    is_skipped = skips_type(root["typeName"], false, reading);
  } else if (root.is("AlterOwnerStmt")) {
    is_skipped = root["object"]["objname"] && skips_routine(root["object"]["objname"], false, reading);
  } else if (root.type().starts_with("Alter") || root.is("RenameStmt") || root.is("RefreshMatViewStmt") ||
             root.is("CreatePolicyStmt") || ((root.is("CreateTrigStmt") || root.is("RuleStmt")) && root["replace"])) {
    is_skipped = skips(root["relation"]) || skips(root["sequence"]) || skips(root["table"]);
    if (!is_skipped && root.is("RenameStmt") && root["relation"])
      is_skipped =
          skips_change(root, DefinitionSource{"", reading.schema, reading.path}.existing(root["relation"]), reading.schema);
  }
  if (!is_skipped) return std::nullopt;
  root.skip();
  return NoCommand{CommandLayout::of(SourceText{reading.text}).title};
}

}  // namespace ddb::pg::define
