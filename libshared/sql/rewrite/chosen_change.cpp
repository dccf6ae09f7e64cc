#include "sql/rewrite/chosen_change.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "sql/parse/assignments.hpp"
#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

namespace {

constexpr size_t packed_max = 100;  // a function takes 127 arguments

std::string cell_at(const std::string& place, size_t offset) {
  return fmt::format("{}({} + {})", chosen_names().cell, place, offset);
}

std::string cell_of_row(size_t offset) {
  return cell_at(fmt::format("{}.{}", chosen_names().table, chosen_names().column), offset);
}

std::string numbered_names(size_t width) {
  std::vector<std::string> names;
  for (size_t i = 1; i <= width; ++i) names.push_back(fmt::format("\"${}\"", i));
  return fmt::format("{}", fmt::join(names, ", "));
}

/// The pack of the first row of a subquery. OFFSET keeps SQLite from calling "$pack"() for all rows before it sorts them.
std::string pack_of_query(const std::string& query, size_t width) {
  return fmt::format(R"((WITH "$set"({0}) AS {1} SELECT {2}({0}) FROM (SELECT * FROM "$set" LIMIT 1 OFFSET 0)))",
                     numbered_names(width), query, chosen_names().pack);
}

}  // namespace

const ChosenNames& chosen_names() {
  const auto hidden = [](std::string_view name) { return quote_name(hidden_name(name)); };
  // Never destroyed: programs run statements while they end.
  static const auto* const names =
      new ChosenNames{hidden("$choose"), hidden("$pack"), hidden("$cell"), hidden("$chosen"), hidden("$at")};
  return *names;
}

std::optional<ChosenChange> ChosenChange::of(const ParsedStatement& s, const DmlHead& head, const Table& table,
                                             const LoadedOnce& once, Edits& edits) {
  if (!once.rows || !has_key_column(table) || (table.has_rowid() && rowid_name(table).empty())) return std::nullopt;
  ChosenChange change{s, head};
  if (table.has_rowid()) change.key_.push_back(quote_name(rowid_name(table)));
  for (size_t i = 0; !table.has_rowid() && i < table.primary_key.size(); ++i) {
    const Column& column = *table.column(table.primary_key[i].column);
    // Only the key's own collation tells all rows apart. BINARY does so in any case.
    change.key_.push_back(quote_name(column.name) +
                          (table.primary_key[i].collation == column.collation ? "" : " COLLATE BINARY"));
  }
  if (once.values || !head.from.empty()) change.pack_values(edits);
  for (const LoadedOnce::CommonTable& common : once.tables) change.pack_table(common);
  return change;
}

/// In the pack that is added next.
std::string ChosenChange::next_cell(size_t place) const { return cell_at(cell_of_row(key_.size() + packs_.size()), place); }

void ChosenChange::pack_values(Edits& edits) {
  const auto cut = [&](TokenSpan span) { return edits.apply(s_.tokens[span.first].offset, s_.tokens[span.last - 1].end()); };
  std::vector<std::string> open;
  const auto close = [&] {
    if (!open.empty()) packs_.push_back(fmt::format("{}({})", chosen_names().pack, fmt::join(open, ", ")));
    open.clear();
  };
  for (const SetTerm& term : set_terms(s_, head_.set)) {
    std::vector<std::string> cells;
    if (!term.query.empty()) {
      close();
      while (cells.size() < term.columns.size()) cells.push_back(next_cell(cells.size()));
      packs_.push_back(pack_of_query(cut(term.query), cells.size()));
    }
    for (const TokenSpan part : term.parts) {
      if (open.size() == packed_max) close();
      cells.push_back(next_cell(open.size()));
      open.push_back(cut(part));
    }
    values_.push_back({term.value, fmt::format("({})", fmt::join(cells, ", "))});
  }
  close();
}

/// Its pack has a JSON array of the packs of its rows. The subquery runs once, so all chosen rows share it.
void ChosenChange::pack_table(const LoadedOnce::CommonTable& table) {
  const std::string name = quote_name(table.name);
  std::vector<std::string> cells;
  // From SQLite 3.41 on, a column of a compound keeps its affinity only if all terms have it. A scalar subquery has that of its
  // last term, and the value of its first.
  while (cells.size() < table.width)
    cells.push_back(fmt::format(R"((SELECT {} UNION ALL SELECT "${}" FROM "$typed" WHERE 0))", cell_at("value", cells.size()),
                                cells.size() + 1));
  tables_.push_back(
      {table.body, fmt::format(R"("$typed"({}) AS NOT MATERIALIZED (SELECT * FROM "$body") )"
                               R"(SELECT * FROM "$body" WHERE 0 UNION ALL SELECT {} FROM json_each((SELECT {} FROM {})))",
                               numbered_names(table.width), fmt::join(cells, ", "), next_cell(0), chosen_names().table)});
  packs_.push_back(fmt::format(R"((WITH "$all"({0}) AS (SELECT * FROM {1}) SELECT {2}(json_group_array({2}({0}))) FROM "$all"))",
                               numbered_names(table.width), name, chosen_names().pack));
  reads_tables_ += fmt::format("AND (SELECT count(*) FROM {}) >= 0 ", name);
}

void ChosenChange::apply(const std::string& stage, Edits& edits) const {
  const auto end_of = [&](TokenSpan span) { return s_.tokens[span.last - 1].end(); };
  for (const auto& [span, text] : values_) edits.overwrite(s_.tokens[span.first].offset, end_of(span), text);
  // The body stays, without rows, for the names, affinities and collations of its columns.
  for (const auto& [body, rows] : tables_) {
    edits.insert(s_.tokens[body.first].offset, R"(WITH "$body" AS NOT MATERIALIZED ()");
    edits.insert(end_of(body), "), " + rows);
  }
  std::vector<std::string> columns, cells;
  for (const std::string& column : key_) {
    columns.push_back(quote_name(stage) + "." + column);
    cells.push_back(cell_of_row(cells.size()));
  }
  const std::string condition = values_.empty() ? fmt::format(" WHERE ({}) IN (SELECT {} FROM {}) ", fmt::join(columns, ", "),
                                                              fmt::join(cells, ", "), chosen_names().table)
                                                : fmt::format(" FROM {} WHERE ({}) = ({}) ", chosen_names().table,
                                                              fmt::join(columns, ", "), fmt::join(cells, ", "));
  if (!head_.order_limit.empty()) edits.overwrite(s_.tokens[head_.order_limit.first].offset, end_of(head_.order_limit), "");
  // FROM and WHERE, or the place for them.
  const TokenSpan first = head_.from.empty() ? head_.where : head_.from, last = head_.where.empty() ? head_.from : head_.where;
  if (!first.empty()) return edits.overwrite(s_.tokens[first.first - 1].offset, end_of(last), condition + reads_tables_);
  const size_t before = std::max({head_.target.last, head_.alias_clause.last, head_.indexed_clause.last, head_.set.last});
  edits.insert(s_.tokens[before - 1].end(), condition + reads_tables_);
}

}  // namespace ddb::sql
