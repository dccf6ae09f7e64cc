#include "pg/definer/domain_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/columns.hpp"
#include "pg/define/names.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/definer/planned_change.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

using DomainVerb = ChangeDomain::Kind;

bool is_replaced_by(const Domain::Clause& clause, const ChangeDomain& change) {
  if (change.kind == DomainVerb::set_default) return clause.kind == "CONSTR_DEFAULT";
  if (change.kind == DomainVerb::drop_check) return clause.name == change.name;
  return (change.kind == DomainVerb::set_not_null || change.kind == DomainVerb::drop_not_null) && clause.kind.ends_with("NULL");
}

/// Each CHECK gets its name, which would depend on the others.
std::string changed_domain(const Domain& domain, const ChangeDomain& change) {
  sql::Edits edits{domain.definition};
  for (const Domain::Clause& one : domain.clauses()) {
    const bool is_renamed = change.kind == DomainVerb::rename_check && one.name == change.name;
    if (is_replaced_by(one, change)) edits.replace(one.begin, one.end, "");
    else if (!one.name.empty())
      edits.replace(one.begin, one.body, "CONSTRAINT " + sql::quote_name(is_renamed ? change.text : one.name) + " ");
  }
  std::string text = define::without_comments(edits.apply());
  if (change.kind == DomainVerb::set_default && !change.text.empty()) text += " DEFAULT " + change.text;
  if (change.kind == DomainVerb::set_not_null) text += " NOT NULL";
  if (change.kind == DomainVerb::add_check)
    text += fmt::format(" CONSTRAINT {} CHECK ({})", sql::quote_name(change.name), change.text);
  return text;
}

/// The SQL that a column has got for a DEFAULT or CHECK of its domain.
std::string copied_clause(const Domain& domain, const Domain::Clause& clause, const sql::Table& table, const sql::Column& column,
                          const Reading& reading) {
  const std::string words = domain.definition.substr(clause.body, clause.end - clause.body);
  const define::Parsed parsed{"SELECT " + Domain{"", words.substr(first_token(words).end())}.of_column(column.name),
                              define::Text{reading}};
  return clause.kind == "CONSTR_CHECK" ? stored_condition(sole_expression(parsed), table)
                                       : default_value(sole_expression(parsed), column.type);
}

}  // namespace

void DomainDefiner::step(const std::string& name, ChangeDomain change) {
  const auto schema = this->schema();
  const auto domain = Domain::find(*schema, name);
  if (!domain) stop("42704", is_missing("type", name));
  const sql::View& view = *schema->find_view(name);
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

  const auto all = with_temporaries();
  depend::Dependencies dependencies{*schema, {.text = "", .schema = *all}};
  for (const depend::Dependent* const one : dependencies.dependents(view.name)) {
    if (one->kind == depend::Dependent::Kind::domain)
      stop("0A000", fmt::format("cannot alter domain {} because domain {} is based on it", name, one->owner), "alter that one");
    if (one->kind != depend::Dependent::Kind::column) continue;
    const auto now = with_temporaries();
    const sql::Table& table = *now->find_table(one->owner);
    change_column(table, *table.find_column(one->name), *domain, change);
  }
  PlannedChange{*this, {{depend::Change::Verb::redefine, view.name}}}.run(
      [&] { restate({{view.id, Domain{view.name, changed_domain(*domain, change)}.create_text()}}); });
  if (change.kind == DomainVerb::add_check) must(unplaced(planner().read("SELECT NULL::" + qualified_name(*schema, name))));
}

void DomainDefiner::change_column(const sql::Table& table, const sql::Column& column, const Domain& before,
                                  const ChangeDomain& change) {
  check_owner(table, "table");
  const auto schema = with_temporaries();
  const Reading reading{.text = "", .schema = *schema, .zone = state().settings.zone(), .path = schemas().search_path(*schema)};
  const std::string alter =
      fmt::format("ALTER TABLE {} ALTER {}", qualified_name(*schema, table.name), sql::quote_name(column.name));
  const auto clauses = before.clauses();
  const auto old = std::ranges::find_if(clauses, [&](const Domain::Clause& one) { return is_replaced_by(one, change); });
  const auto is_copy = [&](std::string_view sql) {
    return define::is_same_sql(sql, old == clauses.end() ? "" : copied_clause(before, *old, table, column, reading));
  };
  const sql::ParsedStatement s = sql::parse_statement(table.sql);
  const sql::TokenSpan definition = sql::column_definition(s, column.name);
  const auto checks = sql::named_constraints(table, {});
  const auto replace = [&](size_t first, size_t last, const std::string& text) {
    const size_t begin = s.tokens[first - 1].end();
    restate({{table.id, std::string{table.sql}.replace(begin, s.tokens[last - 1].end() - begin, text)}});
  };
  const bool was_filled = old != clauses.end() && old->kind == "CONSTR_NOTNULL";
  switch (change.kind) {
    case DomainVerb::set_default:
      if (!is_copy(column.default_sql) || column.generated != sql::Generated::no) return;  // it has its own
      return perform_all({alter + (change.text.empty() ? " DROP DEFAULT" : " SET DEFAULT " + change.text)});
    case DomainVerb::set_not_null:  // a column that says so itself has it twice, and keeps one when the domain's goes
      if (was_filled) return;
      return column.not_null ? replace(definition.last, definition.last, " NOT NULL") : perform_all({alter + " SET NOT NULL"});
    case DomainVerb::drop_not_null:
      if (was_filled && std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) == 0)
        perform_all({alter + " DROP NOT NULL"});
      return;
    case DomainVerb::add_check: {
      const auto is_taken = [&](const std::string& one) {
        return std::ranges::count(checks, one, &sql::NamedConstraint::name) > 0;
      };
      return perform_all(
          {fmt::format("ALTER TABLE {} ADD CONSTRAINT {} CHECK ({})", qualified_name(*schema, table.name),
                       sql::quote_name(free_name(change.name, is_taken)), Domain{"", change.text}.of_column(column.name))});
    }
    case DomainVerb::drop_check:
      for (const auto& [name, span] : checks)
        if (is_copy(s.cut({sql::find_word(s, span, "CHECK") + 1, span.last})))
          return replace(span.first - (s.symbol(span.first - 1, ",") ? 1 : 0), span.last, "");
      return;
    case DomainVerb::rename_check:
    case DomainVerb::validate: return;
  }
}

}  // namespace ddb::pg
