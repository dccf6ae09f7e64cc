#include "pg/definer/type_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/constraints.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/row_types.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/depend/mentions.hpp"
#include "pg/query/tree/sqlite_forms.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/types.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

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

bool orders_labels(const sql::Table& table) {
  return descriptor_of(table).uses.orders_labels ||
         std::ranges::any_of(table.indexes, [](const sql::Index& index) { return descriptor_of(index).uses.orders_labels; });
}

/// False: an earlier release has declared the columns.
bool has_marked_column(const ConstraintView& constraint) {
  const sql::Table& table = *constraint.table;
  return std::ranges::any_of(constraint.columns, [&](size_t place) {
    return !descriptor_of(table).column(table.columns[place - 1].name).domain.empty();
  });
}

void check_columns_are_marked(const Domain& domain, const sql::Schema& schema) {
  const auto has_its_check = [name = domain.constraint()](const sql::Table& table) {
    return std::ranges::count(descriptor_of(table).checks, name, &sql::TableDescriptor::Check::name) > 0;
  };
  for (const ConstraintView& constraint : constraints_where(schema, Parentheses::all, has_its_check))
    if (constraint.name == domain.constraint() && !has_marked_column(constraint))
      stop("2BP01", "cannot drop type " + domain.name + " because other objects depend on it",
           "a column of table " + constraint.table->name + " does: drop it first");
}

bool is_in_stored_record(const sql::Schema& schema, uint32_t type);

bool stores_type(const sql::Schema& schema, uint32_t type) {
  return !columns_of_type(schema, type).empty() || is_in_stored_record(schema, type);
}

bool is_in_stored_record(const sql::Schema& schema, uint32_t type) {
  const auto is_it = [&](uint32_t one) { return one == type || one == array_type_of(type).oid; };
  for (const auto& [id, view] : schema.types) {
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
  if (command.kind == Change::drop) return drop_types(command.names, command.conditional, command.cascades, alone), "DROP TYPE";
  if (command.kind == Change::add || command.kind == Change::rename)
    return atomically(alone, [&] { return change_labels(command), "ALTER TYPE"; });
  const auto schema = this->schema();
  const std::string& name = command.names.front();
  if (has_relation(*schema, name)) stop("42710", exists_already("type", name));
  for (const Composite::Attribute& one : command.attributes)
    if (type_written(*schema, one.type).oid == oid::unknown || schema->find_table(one.type) != nullptr)
      stop("42704", is_missing("type", one.type));
  must(Enumeration{name, command.labels}.check_storable());
  if (command.kind == Change::range) create(name, sql::RangeTypeDescriptor{command.element}, alone);
  else if (command.kind == Change::compose) create(name, sql::CompositeDescriptor{command.attributes}, alone);
  else create(name, sql::EnumDescriptor{command.labels}, alone);
  return "CREATE TYPE";
}

void TypeDefiner::create(const std::string& name, sql::ObjectRecord::Definition definition, bool alone) {
  const bool own = is_own(alone);
  store(sql::record_object(0, name, {std::move(definition)}));
  if (own) commit();
}

void TypeDefiner::drop_types(const std::vector<std::string>& names, bool if_exists, bool cascades, bool alone) {
  const auto schema = this->schema();
  std::vector<depend::Change> changes;
  std::vector<std::string> statements, tables;
  for (const std::string& name : names) {
    if (made_type(*schema, name) && schema->find_table(name) != nullptr)
      stop("2BP01", fmt::format("cannot drop type {0} because table {0} requires it", name),
           "You can drop table " + name + " instead.");
    const sql::SchemaObject* const view = schema->find_object(name);
    if (view == nullptr || !is_type_kind(view->kind())) {
      skip(if_exists, "42704", is_missing("type", name));
      continue;
    }
    if (const auto domain = Domain::of(*view)) check_columns_are_marked(*domain, *schema);
    for (const std::string& table : define::tables_of_type(*with_temporaries(), view->name, cascades))
      tables.push_back(fmt::format("DROP TABLE {} CASCADE", qualified_name(*schema, table)));
    changes.push_back(depend::Change::dropping(view->name, cascades));
    statements.push_back("DROP VIEW " + sql::quote_name(name));
  }
  const bool own = is_own(alone);
  perform_all(tables);
  if (!statements.empty()) PlannedChange{*this, changes}.run(statements, alone);
  if (own) commit();
}

void TypeDefiner::change_labels(const TypeCommand& command) {
  must(session().lock_definition("DROP VIEW " + sql::quote_name(command.names.front())));
  const auto schema = this->schema();
  auto type = Enumeration::find(*schema, command.names.front());
  if (!type) stop("42704", is_missing("type", command.names.front()));
  const sql::SchemaObject& view = *schema->find_type(type->name);
  check_owner(view);
  const bool renames = command.kind == TypeCommand::Kind::rename;
  const std::string &made = command.labels.back(), &known = renames ? command.labels.front() : command.neighbour;
  if (!renames && type->place(made)) return skip(command.conditional, "42710", exists_already("enum label", made));
  if ((renames || !known.empty()) && !type->place(known)) stop("22023", "\"" + known + "\" is not an existing enum label");
  if (type->place(made)) stop("42710", exists_already("enum label", made));
  must(Enumeration{type->name, {made}}.check_storable());
  if (renames) {
    for (const auto& [table, column] : columns_of_type(*schema, type->type()))  // SC16
      if (const sql::Table& stored = *schema->find_table(table); !schema->views.contains(stored.id))
        with_rights_on(stored, [&] { lock(stored.name, false); });
    return PlannedChange{*this, {{depend::Change::Verb::rename, view.name, sql::Reference::Kind::label, known, made}}}.run(
        {}, [&] { relabel_rows(type->type(), known, made); });
  }
  const size_t place = known.empty() ? type->labels.size() : *type->place(known) + (command.before ? 0 : 1);
  for (const auto& [table, column] : columns_of_type(*schema, type->type()))
    if (place < type->labels.size() && orders_labels(*schema->find_table(table)))
      stop("0A000",
           fmt::format(
               "this change of type {} is not supported: a CHECK or an index of table {} depends on the order of its labels",
               type->name, table),
           "drop that first, or add the label at the end");
  type->labels.insert(type->labels.begin() + static_cast<ptrdiff_t>(place), made);
  PlannedChange{*this, {{depend::Change::Verb::redefine, view.name}}}.run(
      [&] { redefine(view, sql::EnumDescriptor{type->labels}); });
}

/// To clients the values stay the same, so no trigger fires and no foreign key acts. A CHECK may compare two columns, so all change at once.
void TypeDefiner::relabel_rows(uint32_t type, const std::string& label, const std::string& new_label) {
  const auto schema = with_temporaries();
  if (is_in_stored_record(*schema, type))
    stop("0A000", "cannot rename a label of a type that a column has within a composite type",
         "add the new label, and update that column");
  const std::string was = sql::quote_text(label), is = sql::quote_text(new_label);
  for (const auto& [id, table] : schema->tables) {
    std::string values, rows;
    for (const sql::Column& column : table.columns) {
      const uint32_t own = declared_type(column.type).oid;
      if ((own != type && own != array_type_of(type).oid) || column.generated != sql::Generated::no) continue;
      const std::string name = sql::quote_name(column.name);
      const std::string value = own == type ? fmt::format("iif({0} = {1}, {2}, {0})", name, was, is)
                                            : fmt::format("array_replace({}, {}, {})", name, was, is);
      append(values, fmt::format("{} = {}", name, value));
      // SC15: with =, a unique column would be looked up, and only a scan notices the rows that others add.
      append(rows, own == type ? fmt::format("{0} BETWEEN {1} AND {1}", name, was) : fmt::format("{} <> {}", name, value),
             " OR ");
    }
    const bool is_view = id >= temporary_ids ? session().temporary_text(table.name).empty() : schema->views.contains(id);
    if (values.empty() || is_view) continue;
    const std::string update = fmt::format("UPDATE {} SET {} WHERE {}", sql::quote_name(table.name), values, rows);
    with_rights_on(table, [&] { move_rows(update, false); });
  }
}

void TypeDefiner::step(const std::string& type, const ChangeAttribute& change) {
  const auto schema = this->schema();
  auto composite = schema->find_object(type) == nullptr ? std::nullopt : Composite::find(*schema, type);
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
  using Verb = depend::Change::Verb;
  const Verb verb = adds ? Verb::extend : change.kind == ChangeAttribute::Kind::retype ? Verb::redefine : Verb::drop;
  const sql::SchemaObject& view = *schema->find_object(type);
  check_owner(view);
  PlannedChange{*this, {{verb, view.name, sql::Reference::Kind::column, change.name}}}.run(
      [&] { redefine(view, sql::CompositeDescriptor{composite->attributes}); });
}

std::string TypeDefiner::define_domains(const DomainCommand& command, bool alone) {
  const auto schema = with_temporaries();
  std::vector<std::string> names;
  for (const Domain& one : command.domains) {
    if (command.creates && has_relation(*schema, one.name)) stop("42710", exists_already("type", one.name));
    if (command.creates || Domain::find(*schema, one.name)) names.push_back(one.name);
    else skip(command.if_exists, "42704", is_missing("type", one.name));
  }
  if (command.creates)
    return create(names.front(), sql::DomainDescriptor{command.domains.front().definition}, alone), "CREATE DOMAIN";
  drop_types(names, command.if_exists, command.cascades, alone);
  return "DROP DOMAIN";
}

/// Stored values of a row type are texts with a place for each field.
void TypeDefiner::follow_row_type(const sql::Table& table, bool adds) {
  const auto schema = with_temporaries();
  for (const Partition& child : children_of(*schema, table.name)) follow_row_type(*schema->find_table(child.name), adds);
  const depend::Candidates candidates{*schema, table.name};
  const auto names_it = [&](const auto& other) {
    return other.first != table.id && candidates.include(other.second) && !Partition::find(*schema, other.second.name);
  };
  if (std::ranges::none_of(schema->tables, names_it) && std::ranges::none_of(schema->types, names_it)) return;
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
  for (const auto& [other, column] : columns) lock(other, false);  // SC16
  for (const auto& [other, column] : columns)
    move_rows(fmt::format("UPDATE {0} SET {1} = substr({1}, 1, length({1}) - 1) || ',)' WHERE {1} NOT NULL",
                          sql::quote_name(other), sql::quote_name(column)));
}

}  // namespace ddb::pg
