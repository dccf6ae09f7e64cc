#include "pg/define/domain_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "pg/define/column_default.hpp"
#include "pg/define/names.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/parse/folding.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/translate/domain.hpp"
#include "pg/type/domains.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::define {

namespace {

std::string stored_check_of(const DomainRules::Check& check, const Text& text, const sql::Table& table) {
  return stored_condition(sole_expression({"SELECT " + check.condition, text}), table);
}

std::string stored_default_of(const DomainRules& rules, const Text& text, const sql::Table& table) {
  if (rules.default_words.empty()) return {};
  return default_value(sole_expression({"SELECT " + rules.default_words, text}), table.find_column(rules.column)->type);
}

/// True if the condition has a part that makes something else of a NULL.
bool looks_at_null(const Node& node) {
  return node.is("NullTest") || node.is("BooleanTest") || node.is("CoalesceExpr") || node.is("CaseExpr") ||
         node["kind"].text() == "AEXPR_DISTINCT" || std::ranges::any_of(node, looks_at_null);
}

}  // namespace

DomainRules DomainRules::of(const sql::Schema& schema, const sql::Column& column, const std::string& domain) {
  const TypeDomains domains = TypeDomains::of(schema, declared_type(column.type).oid, domain);
  DomainRules out{column.name};
  if (!domains.container.empty())
    out.checks.push_back({"pg_domains_within",
                          fmt::format("({0}::{1} IS NULL) = ({0} IS NULL)", sql::quote_name(column.name), domains.container)});
  for (const sql::SchemaObject* const object : domains.own) {
    const Domain one = Domain::of(*object).value();
    for (const Domain::Clause& clause : one.clauses()) {
      const auto words = [&] { return with_single_spaces(one.expression(clause, column.name)); };
      if (clause.kind == "CONSTR_NOTNULL") out.not_null = true;
      if (clause.kind == "CONSTR_DEFAULT") out.default_words = words();
      if (clause.kind != "CONSTR_CHECK") continue;
      const std::string enclosed = words();
      const SourceText source{enclosed};
      out.checks.push_back({clause.name, source.text(source.list_at(0).at(0))});
    }
  }
  return out;
}

DomainRules DomainRules::of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  return of(schema, column, descriptor_of(table).column(column.name).domain);
}

void DomainRules::admit_null() {
  not_null = false;
  for (Check& check : checks)
    if (const auto tree = Tree::of("SELECT " + check.condition); tree && looks_at_null(tree->root()))
      check.condition = fmt::format("{} IS NOT DISTINCT FROM NULL OR ({})", sql::quote_name(column), check.condition);
}

std::string DomainRules::clauses(const Text& text, const sql::Table& table) const {
  std::string out = default_words.empty() ? "" : " DEFAULT " + stored_default_of(*this, text, table);
  if (not_null) out += " NOT NULL";
  for (const Check& check : checks)
    out += fmt::format(" CONSTRAINT {} CHECK ({})", plain_name(check.name), stored_check_of(check, text, table));
  return out;
}

/// A check may have been renamed since, or have been translated by another release.
std::vector<std::string> DomainRules::stored_checks(const Text& text, const sql::Table& table) const {
  std::vector<std::string> out;
  const auto& stored = descriptor_of(table).checks;
  const auto names = sql::named_constraints(table, {});
  for (const Check& check : checks) {
    auto found =
        std::ranges::find_if(stored, [&](const auto& one) { return one.name == check.name && is_named(one.columns, column); });
    if (found == stored.end() || checks.size() > 1) {  // the numbers in the names of several may have shifted
      const std::string sql = stored_check_of(check, text, table);
      const auto likeness = [&](const sql::TableDescriptor::Check& one) {
        return (is_same_sql(one.expression, sql) ? 2 : 0) + (one.name == check.name && is_named(one.names, column) ? 1 : 0);
      };
      found = std::ranges::max_element(stored, {}, likeness);
      if (found == stored.end() || likeness(*found) == 0) continue;
    }
    out.push_back(names[static_cast<size_t>(found - stored.begin())].name);
  }
  return out;
}

bool DomainRules::gives_default(const Text& text, const sql::Table& table) const {
  return is_same_sql(table.find_column(column)->default_sql, stored_default_of(*this, text, table));
}

std::vector<std::string> DomainRules::changes_to(const DomainRules& next, const Text& text, const sql::Table& table) const {
  const sql::Column& stored = *table.find_column(column);
  const std::string alter = "ALTER " + sql::quote_name(column);
  std::vector<std::string> out;
  if (default_words != next.default_words && stored.generated == sql::Generated::no && gives_default(text, table))
    out.push_back(alter + (next.default_words.empty() ? " DROP DEFAULT" : " SET DEFAULT " + next.default_words));
  if (not_null != next.not_null && std::ranges::count(table.primary_key, stored.id, &sql::KeyColumn::column) == 0)
    out.push_back(alter + (next.not_null ? " SET NOT NULL" : " DROP NOT NULL"));

  DomainRules gone{.column = column, .checks = checks};
  std::vector<std::string> taken;
  for (sql::NamedConstraint& one : sql::named_constraints(table, {})) taken.push_back(std::move(one.name));
  for (const Check& check : next.checks) {
    if (const auto kept = std::ranges::find(gone.checks, check.condition, &Check::condition); kept != gone.checks.end()) {
      gone.checks.erase(kept);
      continue;
    }
    taken.push_back(free_name(check.name, [&](const std::string& name) { return is_named(taken, name); }));
    out.push_back(fmt::format("ADD CONSTRAINT {} CHECK ({})", sql::quote_name(taken.back()), check.condition));
  }
  const std::vector<std::string> dropped = gone.stored_checks(text, table);
  for (const std::string& name : dropped | std::views::reverse) out.push_back("DROP CONSTRAINT " + sql::quote_name(name));
  return out;
}

}  // namespace ddb::pg::define
