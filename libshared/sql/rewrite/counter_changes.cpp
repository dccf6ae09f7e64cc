#include "sql/rewrite/counter_changes.hpp"

#include <fmt/format.h>

#include "sql/parse/assignments.hpp"

namespace ddb::sql {

TokenSpan new_counter_value(const ParsedStatement& s, const DmlHead& update) {
  const std::vector<SetTerm> terms = set_terms(s, update.set);
  const bool is_alone = !terms.empty() && terms.front().value.last == update.set.last && terms.front().columns.size() == 1;
  return is_alone && same_name(s.name(update.set.first), "seq") ? terms.front().value : TokenSpan{};
}

void rewrite_counter_change(const ParsedStatement& s, TokenSpan span, const Head& head, Edits& edits) {
  const DmlHead& dml = head.dml;
  if (!same_name(dml.table, "sqlite_sequence")) return;
  const auto text = [&](TokenSpan part) { return edits.apply(s.tokens[part.first].offset, s.tokens[part.last - 1].end()); };
  std::string number = "NULL", rows{internal::sequence_table};
  if (head.kind == StatementKind::insert) {
    const bool is_reversed = dml.has_columns && same_name(dml.column_names.front(), "seq");
    number = "seq";
    rows = fmt::format("(WITH counter({}) AS ({}) SELECT * FROM counter)", is_reversed ? "seq, name" : "name, seq",
                       text(dml.source));
  } else if (head.kind == StatementKind::update) {
    const TokenSpan value = new_counter_value(s, dml);
    if (value.empty() || !dml.from.empty()) return;
    number = text(value);
  }
  if (!dml.where.empty()) rows += " WHERE " + text(dml.where);
  edits.overwrite(s.tokens[span.first].offset, s.tokens[span.last - 1].end(),
                  fmt::format("SELECT {}(name, {}) FROM {}", set_counter_function, number, rows));
}

}  // namespace ddb::sql
