#include "pg/definer/type_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/constraints.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/query/portable.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domain_mark.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/range.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/schema_part.hpp"

namespace ddb::pg {

namespace {

/// Table and column of each that has the type.
std::vector<std::pair<std::string, std::string>> columns_of_type(const sql::Schema& schema, uint32_t type) {
  std::vector<std::pair<std::string, std::string>> out;
  for (const auto& [id, table] : schema.tables)
    for (const sql::Column& column : table.columns)
      if (const uint32_t own = declared_type(column.type).oid; own == type || own == array_type_of(type).oid)
        out.emplace_back(table.name, column.name);
  return out;
}

/// SQLite makes numbers of such texts in a column with this word in its type.
bool loses_labels(const Enumeration& type) {
  const auto number = [](const std::string& label) {
    return !label.empty() && label.find_first_not_of("0123456789+-.eE ") == std::string::npos;
  };
  return sql::to_lower(type.name).contains("int") && std::ranges::any_of(type.labels, number);
}

bool lists_labels(const sql::Table& table) {
  return table.sql.contains(queries::label_order_mark) || std::ranges::any_of(table.indexes, [](const sql::Index& index) {
           return index.sql.contains(queries::label_order_mark);
         });
}

/// False: an earlier release has declared the columns.
bool has_marked_column(const ConstraintView& constraint) {
  const sql::Table& table = *constraint.table;
  return std::ranges::any_of(constraint.columns,
                             [&](size_t place) { return !domain_of(table, table.columns[place - 1].name).empty(); });
}

bool stores_type(const sql::Schema& schema, uint32_t type) {
  const auto is_it = [&](uint32_t one) { return one == type || one == array_type_of(type).oid; };
  if (!columns_of_type(schema, type).empty()) return true;
  for (const auto& [id, view] : schema.views) {
    const auto outer = Composite::of(view);
    const auto has_it = [&](const Composite::Attribute& one) { return is_it(type_written(schema, one.type).oid); };
    if (outer && outer->type() != type && std::ranges::any_of(outer->attributes, has_it) && stores_type(schema, outer->type()))
      return true;
  }
  return false;
}

}  // namespace

std::string TypeDefiner::define_type(const TypeCommand& command, bool alone) {
  using Change = TypeCommand::Kind;
  const auto schema = this->schema();
  const bool creates = command.kind == Change::create || command.kind == Change::compose || command.kind == Change::range;
  std::string tag = creates ? "CREATE TYPE" : command.kind == Change::drop ? "DROP TYPE" : "ALTER TYPE";
  std::vector<std::string> statements;
  const auto replace = [&](const Enumeration& type) {
    if (loses_labels(type))
      stop("0A000", "labels that are numbers are not supported in a type with \"int\" in its name", "give the type another name");
    if (command.kind != Change::create) statements.push_back("DROP VIEW " + sql::quote_name(type.name));
    statements.push_back(type.create_text());
  };
  if (creates) {
    const std::string& name = command.names.front();
    if (has_relation(*schema, name)) stop("42710", exists_already("type", name));
    for (const Composite::Attribute& one : command.attributes)
      if (type_written(*schema, one.type).oid == oid::unknown || schema->find_table(one.type) != nullptr)
        stop("42704", is_missing("type", one.type));
    if (command.kind == Change::range) statements.push_back(RangeType{name, command.element}.create_text());
    else if (command.kind == Change::compose) statements.push_back(Composite{name, command.attributes}.create_text());
    else replace({name, command.labels});
  }
  if (command.kind == Change::drop) {
    for (const std::string& name : command.names) {
      const auto type = made_type(*schema, name);
      if (type && schema->find_table(name) != nullptr)
        stop("2BP01", fmt::format("cannot drop type {0} because table {0} requires it", name),
             "You can drop table " + name + " instead.");
      if (!type) {
        skip(command.conditional, "42704", is_missing("type", name));
        continue;
      }
      if (const auto used = columns_of_type(*schema, type->type); !used.empty())
        stop("2BP01", "cannot drop type " + name + " because other objects depend on it",
             "column " + used[0].second + " of table " + used[0].first + " does: drop it first");
      statements.push_back("DROP VIEW " + sql::quote_name(name));
    }
  }
  if (command.kind == Change::add || command.kind == Change::rename) {
    auto type = Enumeration::find(*schema, command.names.front());
    if (!type) stop("42704", is_missing("type", command.names.front()));
    const auto place = [&](const std::string& label) { return std::ranges::find(type->labels, label); };
    const std::string& made = command.labels.back();
    if (place(made) != type->labels.end()) return skip(command.conditional, "42710", exists_already("enum label", made)), tag;
    const std::string& known = command.kind == Change::rename ? command.labels.front() : command.neighbour;
    auto at = known.empty() ? type->labels.end() : place(known);
    if (!known.empty() && at == type->labels.end()) stop("22023", "\"" + known + "\" is not an existing enum label");
    const bool appends = command.kind == Change::add && (known.empty() || (!command.before && at + 1 == type->labels.end()));
    for (const auto& [table, column] :
         appends ? std::vector<std::pair<std::string, std::string>>{} : columns_of_type(*schema, type->type()))
      if (lists_labels(*schema->find_table(table)))
        stop("0A000",
             "this change of type " + type->name + " is not supported: a CHECK or an index of table " + table +
                 " depends on the order of its labels",
             "drop that first, or add the label at the end");
    if (command.kind == Change::rename) *at = made;
    else type->labels.insert(known.empty() || command.before ? at : at + 1, made);
    replace(*type);
    for (const auto& [table, column] : command.kind == Change::rename ? columns_of_type(*schema, type->type())
                                                                      : std::vector<std::pair<std::string, std::string>>{}) {
      const std::string name = sql::quote_name(column), before = sql::quote_text(known), now = sql::quote_text(made);
      const bool array = declared_type(schema->find_table(table)->find_column(column)->type).oid != type->type();
      const std::string value = array ? fmt::format("array_replace({}, {}, {})", name, before, now) : now;
      const std::string where = array ? "" : fmt::format(" WHERE {} = {}", name, before);
      statements.push_back(fmt::format("UPDATE {} SET {} = {}{}", sql::quote_name(table), name, value, where));
    }
  }
  run_together(statements, alone);
  return tag;
}

void TypeDefiner::step(const std::string& type, const ChangeAttribute& change) {
  const auto schema = this->schema();
  auto composite = schema->find_view(type) == nullptr ? std::nullopt : Composite::find(*schema, type);
  if (!composite) stop("42P01", is_missing("relation", type));
  if (stores_type(*schema, composite->type()))
    stop("0A000", "cannot alter type \"" + type + "\" because a column uses it", "create another type, and convert the column");
  const auto place = composite->place(change.name);
  const bool adds = change.kind == ChangeAttribute::Kind::add;
  const std::string column = "column \"" + change.name + "\" of relation";
  if (place && adds) stop("42701", exists_already(column, type));
  if (!place && !adds) return skip(change.if_exists, "42703", is_missing(column, type));
  if (!change.type.empty()) {
    const uint32_t wanted = type_written(*schema, change.type).oid;
    if (wanted == oid::unknown) stop("42704", is_missing("type", change.type));
    if (is_composite(wanted) || is_composite_array(wanted))  // it might contain this one
      stop("0A000", "ALTER TYPE is not supported with an attribute of a composite type", "create the type anew");
  }
  if (adds) composite->attributes.push_back({change.name, change.type});
  else if (change.kind == ChangeAttribute::Kind::retype) composite->attributes[*place].type = change.type;
  else composite->attributes.erase(composite->attributes.begin() + static_cast<ptrdiff_t>(*place));
  execute({"DROP VIEW " + sql::quote_name(type), composite->create_text()});
}

std::string TypeDefiner::define_domains(const DomainCommand& command, bool alone) {
  const auto schema = with_temporaries();
  std::vector<std::string> statements, columns;
  for (const Domain& one : command.domains) {
    const auto known = Domain::find(*schema, one.name);
    if (command.creates) {
      if (known || has_relation(*schema, one.name)) stop("42710", exists_already("type", one.name));
      statements.push_back(one.create_text());
      continue;
    }
    if (!known) {
      skip(command.if_exists, "42704", is_missing("type", one.name));
      continue;
    }
    const auto needed = [&](const sql::Table& table) {
      stop("2BP01", "cannot drop type " + one.name + " because other objects depend on it",
           "a column of table " + table.name + " does: drop it first");
    };
    const std::string mark = domain_mark(one.name);
    for (const ConstraintView& constraint : constraints_of(*schema))
      if (constraint.name == one.constraint() && !has_marked_column(constraint)) needed(*constraint.table);
    for (const auto& [id, table] : schema->tables) {
      for (const sql::Column& column : table.sql.contains(mark) ? std::span{table.columns} : std::span<const sql::Column>{}) {
        if (domain_of(table, column.name) != one.name) continue;
        if (!command.cascades) needed(table);
        notice(fmt::format("drop cascades to column {} of table {}", column.name, table.name));
        columns.push_back(fmt::format("ALTER TABLE {} DROP COLUMN {} CASCADE", qualified_name(*schema, table.name),
                                      sql::quote_name(column.name)));
      }
    }
    statements.push_back("DROP VIEW " + sql::quote_name(one.name));
  }
  run_after(columns, statements, alone);
  return command.creates ? "CREATE DOMAIN" : "DROP DOMAIN";
}

/// Stored values of a row type are texts with a place for each field.
void TypeDefiner::follow_row_type(const sql::Table& table, bool adds) {
  const auto schema = with_temporaries();
  const auto names_it = [&](const auto& other) {
    return other.first != table.id && sql::may_name(other.second.sql, table.name) && !Partition::find(*schema, other.second.name);
  };
  if (std::ranges::none_of(schema->tables, names_it) && std::ranges::none_of(schema->views, names_it)) return;
  const auto type = made_type(*schema, table.name);
  std::vector<std::pair<std::string, std::string>> columns;
  bool is_nested = type && stores_type(*schema, type->type);
  for (const auto& entry : schema->tables) {
    for (const sql::Column& column : type&& names_it(entry) ? std::span{entry.second.columns} : std::span<const sql::Column>{}) {
      const uint32_t own = type_written(*schema, column.type).oid;
      if (own == type->type) columns.emplace_back(entry.second.name, column.name);
      is_nested = is_nested || own == array_type_of(type->type).oid;
    }
  }
  if (columns.empty() && !is_nested) return;
  if (!adds || is_nested)
    stop("0A000", "cannot alter table \"" + table.name + "\" because a column uses its row type",
         "create another type, and convert the column");
  begin();
  for (const auto& [other, column] : columns)
    move_rows(fmt::format("UPDATE {0} SET {1} = substr({1}, 1, length({1}) - 1) || ',)' WHERE {1} NOT NULL",
                          sql::quote_name(other), sql::quote_name(column)));
}

}  // namespace ddb::pg
