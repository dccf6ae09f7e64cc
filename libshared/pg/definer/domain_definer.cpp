#include "pg/definer/domain_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/domain_columns.hpp"
#include "pg/define/names.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/definer/partition_store.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

using DomainVerb = ChangeDomain::Kind;

bool is_replaced_by(const Domain::Clause& clause, const ChangeDomain& change) {
  if (change.kind == DomainVerb::set_default) return clause.kind == "CONSTR_DEFAULT";
  if (change.kind == DomainVerb::drop_check) return clause.name == change.name;
  return (change.kind == DomainVerb::set_not_null || change.kind == DomainVerb::drop_not_null) &&
         (clause.kind == "CONSTR_NOTNULL" || clause.kind == "CONSTR_NULL");
}

std::string changed_domain(const Domain& domain, const ChangeDomain& change) {
  std::vector<Domain::Clause> clauses = domain.clauses();
  std::erase_if(clauses, [&](const Domain::Clause& one) { return is_replaced_by(one, change); });
  for (Domain::Clause& one : clauses)
    if (change.kind == DomainVerb::rename_check && one.name == change.name) one.name = change.text;
  const auto add = [&](std::string kind, std::string name, std::string text) {
    clauses.push_back({.kind = std::move(kind), .name = std::move(name), .text = std::move(text)});
  };
  if (change.kind == DomainVerb::set_default && !change.text.empty()) add("CONSTR_DEFAULT", "", "DEFAULT " + change.text);
  if (change.kind == DomainVerb::set_not_null) add("CONSTR_NOTNULL", "", "NOT NULL");
  if (change.kind == DomainVerb::add_check) add("CONSTR_CHECK", change.name, "CHECK (" + change.text + ")");
  return domain.with_clauses(clauses);
}

/// True if values of the type, or their parts, have this domain.
bool has_domain(const sql::Schema& schema, const DeclaredType& type, const sql::SchemaObject& domain) {
  const TypeDomains domains = TypeDomains::of(schema, type.oid, type.domain);
  if (std::ranges::count(domains.own, &domain) > 0) return true;
  if (domains.container.empty()) return false;
  if (const auto* const inner = domains.inner_arrays)
    return has_domain(schema, type_written(schema, sql::quote_name(inner->name)), domain);
  if (const uint32_t element = type_of(type.oid).element; element != oid::unknown)
    return has_domain(schema, {.oid = element, .domain = type.domain}, domain);
  return std::ranges::any_of(Composite::find(schema, type.oid).value().attributes, [&](const Composite::Attribute& one) {
    return has_domain(schema, type_written(schema, one.type), domain);
  });
}

struct ColumnOfDomain {
  std::string table;
  define::DomainRules rules;  // the present ones
  bool is_within = false;     // only its elements or fields have the domain
};

std::vector<ColumnOfDomain> columns_of_domain(const sql::Schema& schema, const sql::SchemaObject& domain) {
  std::vector<ColumnOfDomain> out;
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Column& column : table.columns) {
      const DeclaredType type{.oid = declared_type(column.type).oid, .domain = descriptor_of(table).column(column.name).domain};
      if (!has_domain(schema, type, domain) || schema.views.contains(id)) continue;  // a partition has its parent's columns
      const bool is_within = std::ranges::count(TypeDomains::of(schema, type.oid, type.domain).own, &domain) == 0;
      out.push_back({table.name, define::DomainRules::of(schema, table, column), is_within});
    }
  }
  return out;
}

}  // namespace

void DomainDefiner::step(const std::string& name, ChangeDomain change) {
  const auto schema = this->schema();
  const auto domain = Domain::find(*schema, name);
  if (!domain) stop("42704", is_missing("type", name));
  const sql::SchemaObject& view = *schema->find_type(name);
  check_owner(view);
  const auto has = [clauses = domain->clauses()](const std::string& one) {
    return std::ranges::count(clauses, one, &Domain::Clause::name) > 0;
  };
  const auto words = [](const std::string& one) { return "constraint \"" + one + "\" of domain"; };
  if (change.kind == DomainVerb::add_check && change.name.empty())
    change.name = free_name(std::string{place_of(*schema, domain->constraint()).name}, has);
  if (change.kind > DomainVerb::add_check && !has(change.name))
    return skip(change.if_exists, "42704", is_missing(words(change.name), name));
  const std::string made = change.kind == DomainVerb::add_check      ? change.name
                           : change.kind == DomainVerb::rename_check ? change.text
                                                                     : "";
  if (!made.empty() && has(made)) stop("42710", exists_already(words(made), name));

  const bool narrows = change.kind == DomainVerb::add_check || change.kind == DomainVerb::set_not_null;
  const auto all = with_temporaries();
  const auto columns = columns_of_domain(*all, *all->find_type(name));
  for (const auto& [table, rules, is_within] : columns)
    if (is_within && narrows && !state().settings.strictness().allows(sql::Leniency::nested_domain))
      stop("0A000", fmt::format(R"(cannot alter type "{}" because column "{}.{}" uses it)", name, table, rules.column));
  PlannedChange{*this, {{depend::Change::Verb::redefine, view.name}}}.run(
      [&] { redefine(view, sql::DomainDescriptor{changed_domain(*domain, change)}); });
  if (change.kind == DomainVerb::add_check) must(unplaced(planner().read("SELECT NULL::" + qualified_name(*schema, name))));
  for (const auto& [table, rules, is_within] : columns) {
    if (!is_within) change_rules(table, rules);
    else if (narrows) check_parts_again(table, rules);
  }
}

/// The column's first CHECK visits its parts, by the present rules of their domains. Adding it anew checks the stored rows.
void DomainDefiner::check_parts_again(const std::string& table, define::DomainRules rules) {
  const auto schema = with_temporaries();
  const sql::Table& stored = *schema->find_table(table);
  const std::string relation = qualified_name(*schema, table), condition = rules.checks.at(0).condition;
  if (stored.id >= temporary_ids) return perform_all({fmt::format("SELECT count({}) FROM {}", condition, relation)});
  check_owner(stored, "table");
  rules.checks.resize(1);
  const Reading reading{.text = "", .schema = *schema};
  for (const std::string& name : rules.stored_checks(define::Text{reading}, stored))
    perform_all({fmt::format("ALTER TABLE {} DROP CONSTRAINT {}", relation, sql::quote_name(name)),
                 fmt::format("ALTER TABLE {} ADD CONSTRAINT {} CHECK ({})", relation, sql::quote_name(name), condition)});
}

void DomainDefiner::step(const std::string& table, const AdoptDomain& change) {
  const auto schema = schema_with(table);
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr || found->find_column(change.column) == nullptr) return;  // the statement has dropped it
  if (!change.domain.empty()) restate({{found->id, sql::with_domain(found->sql, change.column, change.domain)}});
  change_rules(table, {change.column});
}

/// ALTER TABLE would take the NOT NULL of the table's partitions too, and refuse that of a key.
void DomainDefiner::drop_not_null(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  const std::string alter = " ALTER COLUMN " + sql::quote_name(column.name);
  if (is_in_primary_key(table, column)) return;
  execute({"ALTER TABLE " + sql::quote_name(table.name) + alter + " DROP NOT NULL"});
  for (const Partition& partition : partitions_of(schema, table.name))
    if (is_in_primary_key(*schema.find_table(partition.name), column))
      perform_all({"ALTER TABLE " + qualified_name(schema, partition.name) + alter + " SET NOT NULL"});
}

void DomainDefiner::change_rules(const std::string& table, define::DomainRules before) {
  const auto schema = with_temporaries();
  const sql::Table& stored = *schema->find_table(table);
  const sql::Column& column = *stored.find_column(before.column);
  check_owner(stored, "table");
  const Reading reading{.text = "", .schema = *schema, .zone = state().settings.zone(), .path = schemas().search_path(*schema)};
  const auto next = define::DomainRules::of(*schema, stored, column);
  if (next.not_null && !before.not_null && column.not_null)
    restate({{stored.id, sql::with_second_not_null(stored.sql, column.name)}});
  if (before.not_null && !next.not_null && stored.id < temporary_ids)
    drop_not_null(*schema, stored, column), before.not_null = false;
  for (const std::string& action : before.changes_to(next, define::Text{reading}, stored))
    perform_all({fmt::format("ALTER TABLE {} {}", qualified_name(*schema, table), action)});
  // SET DEFAULT has reached all partitions, but a column's own DEFAULT outranks that of its domain.
  for (const Partition& partition : partitions_of(*schema, table))
    if (partition.defaults.contains(column.name)) PartitionStore{*this}.put(partition);
}

}  // namespace ddb::pg
