// information_schema: constraints, and the columns that they are about.
#include <algorithm>
#include <array>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domains.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// Catalog, schema and name, as each view has them of a table and of a constraint.
struct Named {
  Value database;
  Value schema;
  Value name;
};
Named of_table(const Environment& environment, const Schema& schema, const sql::Table& table) {
  return {text(environment.database), space(schema, table.name), own_name(schema, table.name)};
}
Named of_constraint(const Environment& environment, const Schema& schema, const sql::Table& table, std::string_view name) {
  return {text(environment.database), space(schema, table.name), own_name(schema, name)};
}

/// Keys and UNIQUEs, which are indexes.
template <typename Use>
void for_each_key(const Schema& schema, const Use& use) {
  for (const auto& [id, table] : schema.tables)
    for (IndexView& index : indexes_of(table))
      if (index.columns.resize(index.keys); index.constraint && index.unique) use(table, index);
}

/// PostgreSQL has a NOT NULL as a CHECK here, named by numbers.
template <typename Use>
void for_each_not_null(const Schema& schema, const Use& use) {
  for (const auto& [id, table] : schema.tables) {
    if (sql::Sequence::of(table)) continue;
    for (size_t i = 0; i < table.columns.size(); ++i) {
      const sql::Column& column = table.columns[i];
      const bool key =
          std::ranges::any_of(table.primary_key, [&](const sql::KeyColumn& part) { return part.column == column.id; });
      if (!column.not_null && !(key && (table.rowid_alias == column.id || !table.has_rowid()))) continue;
      const std::string name = std::to_string(namespace_oid(schema, table.name)) + "_" + std::to_string(oid_of(id)) + "_" +
                               std::to_string(i + 1) + "_not_null";
      use(table, column, name);
    }
  }
}

Rows table_constraints(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.table_constraints"};
  const auto add = [&](const sql::Table& table, std::string_view name, std::string_view type, bool deferrable, bool deferred) {
    const Named one = of_constraint(environment, schema, table, name);
    const Named of = of_table(environment, schema, table);
    out.add({{"constraint_catalog", one.database},
             {"constraint_schema", one.schema},
             {"constraint_name", one.name},
             {"table_catalog", of.database},
             {"table_schema", of.schema},
             {"table_name", of.name},
             {"constraint_type", text(type)},
             {"is_deferrable", yes_or_no(deferrable)},
             {"initially_deferred", yes_or_no(deferred)},
             {"enforced", yes_or_no(true)},
             {"nulls_distinct", type == "UNIQUE" ? yes_or_no(true) : null()}});
  };
  for (const ConstraintView& one : constraints_of(schema))
    add(*one.table, one.name, one.is_check() ? "CHECK" : "FOREIGN KEY", one.deferred || one.deferrable, one.deferred);
  for_each_key(schema, [&](const sql::Table& table, const IndexView& index) {
    add(table, index.name, index.primary ? "PRIMARY KEY" : "UNIQUE", index.deferrable, index.deferred);
  });
  for_each_not_null(schema, [&](const sql::Table& table, const sql::Column&, const std::string& name) {
    add(table, name, "CHECK", false, false);
  });
  return out.take();
}

/// CHECK ((a > 0)) without its word.
std::string clause_of(const std::string& check) { return check.substr(std::min(check.find('('), check.size())); }

Rows check_constraints(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](const Named& one, std::string_view clause) {
    out.push_back({one.database, one.schema, one.name, text(clause)});
  };
  for (const ConstraintView& one : constraints_of(schema))
    if (one.is_check()) add(of_constraint(environment, schema, *one.table, one.name), clause_of(one.text));
  for_each_not_null(schema, [&](const sql::Table& table, const sql::Column& column, const std::string& name) {
    add(of_constraint(environment, schema, table, name), column.name + " IS NOT NULL");
  });
  return out;
}

Rows domain_constraints(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const Value database = text(environment.database);
  for (const DomainView& domain : domains_in(schema))
    for (const DomainView::Check& check : domain.checks)
      out.push_back({database, space(schema, domain.name), text(check.name), database, space(schema, domain.name),
                     own_name(schema, domain.name), yes_or_no(false), yes_or_no(false)});
  return out;
}

/// The columns that a constraint needs: of a foreign key those that it refers to.
Rows constraint_column_usage(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](const sql::Table& table, std::string_view column, std::string_view constraint) {
    const Named of = of_table(environment, schema, table);
    const Named one = of_constraint(environment, schema, table, constraint);
    out.push_back({of.database, of.schema, of.name, text(column), one.database, one.schema, one.name});
  };
  for (const ConstraintView& one : constraints_of(schema)) {
    const sql::Table& of = one.parent == nullptr ? *one.table : *one.parent;
    for (const size_t position : one.parent == nullptr ? one.columns : one.parent_columns)
      if (position > 0 && position <= of.columns.size()) add(of, of.columns[position - 1].name, one.name);
  }
  for_each_key(schema, [&](const sql::Table& table, const IndexView& index) {
    for (const auto& part : index.columns)
      if (const sql::Column* column = table.column(part.column)) add(table, column->name, index.name);
  });
  return out;
}

/// The tables of keys, and those that foreign keys refer to.
Rows constraint_table_usage(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](const sql::Table& table, const sql::Table& constrained, std::string_view constraint) {
    const Named of = of_table(environment, schema, table);
    const Named one = of_constraint(environment, schema, constrained, constraint);
    out.push_back({of.database, of.schema, of.name, one.database, one.schema, one.name});
  };
  for (const ConstraintView& one : constraints_of(schema))
    if (one.parent != nullptr) add(*one.parent, *one.table, one.name);
  for_each_key(schema, [&](const sql::Table& table, const IndexView& index) { add(table, table, index.name); });
  return out;
}

/// The key that a foreign key refers to, and where in it each of its columns is, from 1.
struct ReferredKey {
  std::string name;  // empty: there is none
  std::vector<size_t> positions;
};
ReferredKey key_referred_to(const ConstraintView& one) {
  for (const IndexView& index : one.parent == nullptr ? std::vector<IndexView>{} : indexes_of(*one.parent)) {
    if (!index.constraint || index.keys != one.parent_columns.size()) continue;
    ReferredKey out{.name = index.name, .positions = {}};
    for (const size_t column : one.parent_columns) {
      const auto part = std::ranges::find_if(
          index.columns, [&](const sql::KeyColumn& key) { return one.parent->position(key.column) + 1 == column; });
      if (part != index.columns.end()) out.positions.push_back(static_cast<size_t>(part - index.columns.begin()) + 1);
    }
    if (out.positions.size() == one.parent_columns.size()) return out;
  }
  return {};
}

std::string_view rule_of(char letter) {
  switch (letter) {
    case 'c': return "CASCADE";
    case 'n': return "SET NULL";
    case 'd': return "SET DEFAULT";
    case 'r': return "RESTRICT";
    default: return "NO ACTION";
  }
}

Rows referential_constraints(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const ConstraintView& one : constraints_of(schema)) {
    if (one.parent == nullptr) continue;
    const std::string key = key_referred_to(one).name;
    out.push_back({text(environment.database), space(schema, one.table->name), own_name(schema, one.name),
                   text(environment.database), space(schema, one.parent->name), key.empty() ? null() : own_name(schema, key),
                   text(one.full ? "FULL" : "NONE"), text(rule_of(one.on_update)), text(rule_of(one.on_delete))});
  }
  return out;
}

Rows key_column_usage(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](const sql::Table& table, std::string_view constraint, std::string_view column, size_t place,
                       Value referred) {
    const Named one = of_constraint(environment, schema, table, constraint);
    const Named of = of_table(environment, schema, table);
    out.push_back({one.database, one.schema, one.name, of.database, of.schema, of.name, text(column),
                   number(static_cast<int64_t>(place) + 1), std::move(referred)});
  };
  for (const ConstraintView& one : constraints_of(schema)) {
    if (one.is_check()) continue;
    const std::vector<size_t> positions = key_referred_to(one).positions;
    for (size_t i = 0; i < one.columns.size(); ++i)
      add(*one.table, one.name, one.table->columns[one.columns[i] - 1].name, i,
          i < positions.size() ? number(static_cast<int64_t>(positions[i])) : null());
  }
  for_each_key(schema, [&](const sql::Table& table, const IndexView& index) {
    for (size_t i = 0; i < index.columns.size(); ++i) {
      const sql::Column* column = table.column(index.columns[i].column);
      add(table, index.name, column == nullptr ? "" : column->name, i, null());
    }
  });
  return out;
}

}  // namespace

std::span<const CatalogTable> information_constraints() {
  static constexpr std::array tables{
      CatalogTable{"information_schema.table_constraints", table_constraints},
      CatalogTable{"information_schema.check_constraints", check_constraints},
      CatalogTable{"information_schema.domain_constraints", domain_constraints},
      CatalogTable{"information_schema.constraint_column_usage", constraint_column_usage},
      CatalogTable{"information_schema.constraint_table_usage", constraint_table_usage},
      CatalogTable{"information_schema.referential_constraints", referential_constraints},
      CatalogTable{"information_schema.key_column_usage", key_column_usage},
  };
  return tables;
}

}  // namespace ddb::pg
