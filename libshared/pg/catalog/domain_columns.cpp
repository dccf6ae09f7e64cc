#include "pg/catalog/domain_columns.hpp"

#include <algorithm>
#include <map>
#include <span>

#include "pg/catalog/catalog.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/type/domains.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// A check that cannot be translated any more is shown as the table's.
std::vector<std::string> checks_of_domains(const sql::Schema& schema, const sql::Table& table) {
  std::vector<std::string> out;
  const Reading reading{.text = "", .schema = schema};
  for (const sql::Column& column : table.columns) {
    const auto rules = define::DomainRules::of(schema, table, column);
    if (rules.checks.empty()) continue;
    if (const auto names = define::caught([&] { return rules.stored_checks(define::Text{reading}, table); }))
      out.insert(out.end(), names->begin(), names->end());
  }
  return out;
}

}  // namespace

int64_t declared_oid(const sql::Schema& schema, const DeclaredType& type) {
  const sql::SchemaObject* const domain = type.domain.empty() ? nullptr : schema.find_type(type.domain);
  if (domain == nullptr) return type.oid;
  const TypeDomains domains = TypeDomains::of(schema, type.oid, type.domain);
  if (!domains.own.empty()) return oid_of(domains.own.back()->id);
  return type_of(type.oid).element != oid::unknown ? oid_of(domain->id) + domain_array_oids : type.oid;
}

bool has_default_of_domain(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  if (column.default_sql.empty() || descriptor_of(table).column(column.name).domain.empty()) return false;
  const Reading reading{.text = "", .schema = schema};
  const auto rules = define::DomainRules::of(schema, table, column);
  return define::caught([&] { return rules.gives_default(define::Text{reading}, table); }).value_or(false);
}

bool is_in_primary_key(const sql::Table& table, const sql::Column& column) {
  return std::ranges::any_of(indexes_of(table), [&](const IndexView& index) {
    return index.primary &&
           std::ranges::count(std::span{index.columns}.first(index.keys), column.id, &sql::KeyColumn::column) > 0;
  });
}

bool has_not_null_of_domain(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  if (!column.not_null || schema.types.empty()) return false;
  const auto& declared = descriptor_of(table).column(column.name);
  if (declared.domain.empty() || declared.not_nulls.size() > 1) return false;  // the second NOT NULL is the column's own
  return define::DomainRules::of(schema, table, column).not_null && !is_in_primary_key(table, column);
}

bool has_own_not_null(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  return (column.not_null || column.id == table.rowid_alias) && !has_not_null_of_domain(schema, table, column);
}

std::vector<ConstraintView> declared_constraints(const sql::Schema& schema) {
  std::vector<ConstraintView> all = constraints_of(schema);
  std::map<const sql::Table*, std::vector<std::string>> of_domains;
  std::erase_if(all, [&](const ConstraintView& one) {
    if (schema.types.empty() || !one.is_check()) return false;
    if (!of_domains.contains(one.table)) of_domains[one.table] = checks_of_domains(schema, *one.table);
    return std::ranges::count(of_domains[one.table], one.name) > 0;
  });
  return all;
}

}  // namespace ddb::pg
