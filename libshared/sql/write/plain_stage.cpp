#include "sql/write/plain_stage.hpp"

#include <algorithm>
#include <cmath>

#include "sql/parse/lexer.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

bool has_plain_stage(const Table& table, const Schema& schema, bool but_checks) {
  const auto generated = [](const Column& column) { return column.generated != Generated::no; };
  const auto computed = [](const Index& index) { return index.unique && index.has_expressions(); };
  if (table.text || table.strict || !table.other.empty() || schema.beyond != nullptr ||
      (table.has_rowid() && rowid_name(table).empty()) || std::ranges::any_of(table.columns, generated) ||
      std::ranges::any_of(table.indexes, computed) || schema.has_triggers_or_rules(table.name))
    return false;
  const TableDescriptor& declared = descriptor_of(table);
  return (but_checks || declared.checks.empty()) && !declared.has_conflict_clause;
}

/// SQLite leaves the two ends of the range as they are.
bool is_whole_number(double real) { return std::trunc(real) == real && real > -0x1p63 && real < 0x1p63; }

bool stays_under(Affinity affinity, const ValueView& value) {
  const auto* const real = std::get_if<double>(&value);
  if (real != nullptr && std::isnan(*real)) return false;  // it becomes NULL
  if (affinity == Affinity::blob) return true;
  if (std::holds_alternative<int64_t>(value)) return affinity == Affinity::integer || affinity == Affinity::numeric;
  if (real != nullptr)
    return affinity == Affinity::real ? *real != 0 || !std::signbit(*real)
                                      : affinity != Affinity::text && !is_whole_number(*real);
  const auto* text = std::get_if<std::string_view>(&value);
  if (text == nullptr || affinity == Affinity::text) return true;
  if (text->contains('\0')) return false;  // SQLite 3.53 takes what stands before it for a number
  // Dates and UUIDs have a dash behind a digit, which no number has.
  const size_t dash = text->find('-', 1);
  return (dash != text->npos && is_digit((*text)[dash - 1])) ||
         text->find_first_not_of("0123456789+-.eE \t\n\v\f\r") != text->npos;
}

bool is_plain(const Column& column, const ValueView& value) {
  return codec::is_null(value) ? !column.not_null : stays_under(column.affinity, value);
}

bool is_plain(const Table& table, const Row& row) {
  return std::ranges::equal(table.columns, row.values,
                            [](const Column& column, const Value& value) { return is_plain(column, codec::to_view(value)); });
}

}  // namespace ddb::sql
