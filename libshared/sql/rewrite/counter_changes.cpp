#include "sql/rewrite/counter_changes.hpp"

#include <algorithm>

#include "sql/parse/assignments.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/schema.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

TokenSpan new_counter_value(const ParsedStatement& s, const DmlHead& update) {
  const std::vector<SetTerm> terms = set_terms(s, update.set);
  const bool is_alone = !terms.empty() && terms.front().value.last == update.set.last && terms.front().columns.size() == 1;
  return is_alone && same_name(s.name(update.set.first), "seq") ? terms.front().value : TokenSpan{};
}

void rewrite_counter_change(const ParsedStatement& s, const Head& head, Replacements& changes) {
  if (!same_name(head.dml.table, "sqlite_sequence")) return;
  const ChangeClauses clauses{s, head.dml};
  Subtree number = build::null(), rows = build::table(unquote(internal::sequence_table));
  if (head.kind == StatementKind::insert) {
    if (clauses.source == nullptr) return;
    std::vector<std::string> columns{"name", "seq"};
    if (head.dml.has_columns && same_name(head.dml.column_names.front(), "seq")) std::ranges::reverse(columns);
    number = build::column({}, "seq");
    rows = build::subquery(build::renamed_columns("counter", columns, changes.of(*clauses.source)));
  } else if (head.kind == StatementKind::update) {
    if (new_counter_value(s, head.dml).empty() || clauses.from != nullptr) return;
    number = changes.of(*clauses.assignments.front()->children.back());
  }
  build::Select report{.results = {build::call(unquote(set_counter_function), {build::column({}, "name"), number})},
                       .from = build::from(rows)};
  if (clauses.where != nullptr) report.where = changes.of((*clauses.where)[0]);
  changes.replace(clauses.change, build::query(std::move(report)));
}

}  // namespace ddb::sql
