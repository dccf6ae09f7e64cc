#include "sql/parse/counter_changes.hpp"

#include <fmt/format.h>

namespace ddb::sql {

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
    if (split_row(s, dml.set).size() != 1 || !same_name(s.name(dml.set.first), "seq") || !dml.from.empty()) return;
    number = text({dml.set.first + 2, dml.set.last});
  }
  if (!dml.where.empty()) rows += " WHERE " + text(dml.where);
  edits.overwrite(s.tokens[span.first].offset, s.tokens[span.last - 1].end(),
                  fmt::format("SELECT {}(name, {}) FROM {}", set_counter_function, number, rows));
}

}  // namespace ddb::sql
