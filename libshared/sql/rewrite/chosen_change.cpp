#include "sql/rewrite/chosen_change.hpp"

#include <utility>

#include "sql/parse/hidden_names.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

constexpr size_t packed_max = 100;  // a function takes 127 arguments

Subtree cell_at(const Subtree& place, size_t offset) {
  return build::call(chosen_names().cell, {build::infix(place, "+", build::integer(static_cast<int64_t>(offset)))});
}

Subtree cell_of_row(size_t offset) { return cell_at(build::column(chosen_names().table, chosen_names().column), offset); }

Subtree pack_of(build::Subtrees values) { return build::call(chosen_names().pack, std::move(values)); }

Subtree row_or_value(build::Subtrees values) { return values.size() == 1 ? values.front() : build::row(std::move(values)); }

/// The pack of the first row of a query. OFFSET keeps SQLite from calling "$pack"() for all rows before it sorts them.
Subtree pack_of_query(const Subtree& query, size_t width) {
  const std::vector<std::string> names = build::numbered_names(width);
  return build::subquery(build::query({.with = build::with({build::common_table("$set", names, query)}),
                                       .results = {pack_of(build::columns(names))},
                                       .from = build::from(build::fill<R"((SELECT * FROM "$set" LIMIT 1 OFFSET 0))">())}));
}

/// The body stays, without rows, for the names, affinities and collations of its columns.
Subtree unpacked_table(const Subtree& body, size_t width, const Subtree& rows) {
  // From SQLite 3.41 on, a column of a compound keeps its affinity only if all terms have it. A scalar subquery has that of its
  // last term, and the value of its first.
  const std::vector<std::string> names = build::numbered_names(width);
  build::Subtrees cells;
  for (const Subtree& typed : build::columns(names))
    cells.push_back(build::fill<R"((SELECT _1 UNION ALL SELECT _2 FROM "$typed" WHERE 0))">(
        cell_at(build::column({}, "value"), cells.size()), typed));
  const Subtree with = build::with(
      {build::common_table("$body", {}, body, build::Storage::not_materialized),
       build::common_table("$typed", names, build::fill<R"(SELECT * FROM "$body")">(), build::Storage::not_materialized)});
  return build::behind(with,
                       build::fill<R"(SELECT * FROM "$body" WHERE 0 UNION ALL SELECT _1 FROM json_each((SELECT _2 FROM _3)))">(
                           cells, rows, build::table(chosen_names().table)));
}

}  // namespace

const ChosenNames& chosen_names() {
  // Never destroyed: programs run statements while they end.
  static const auto* const names = new ChosenNames{hidden_name("$choose"), hidden_name("$pack"), hidden_name("$cell"),
                                                   hidden_name("$chosen"), hidden_name("$at")};
  return *names;
}

std::optional<ChosenChange> ChosenChange::of(const ParsedStatement& s, const ChangeClauses& clauses, const Table& table,
                                             const LoadedOnce& once, const Replacements& changes) {
  if (!once.rows || !has_key_column(table) || (table.has_rowid() && rowid_name(table).empty())) return std::nullopt;
  ChosenChange change{s, clauses};
  if (table.has_rowid()) change.key_.push_back({rowid_name(table), {}});
  for (size_t i = 0; !table.has_rowid() && i < table.primary_key.size(); ++i) {
    const Column& column = *table.column(table.primary_key[i].column);
    // Only the key's own collation tells all rows apart. BINARY does so in any case.
    change.key_.push_back({column.name, table.primary_key[i].collation == column.collation ? "" : "BINARY"});
  }
  if (once.values || clauses.from != nullptr) change.pack_values(changes);
  for (const LoadedOnce::CommonTable& common : once.tables) change.pack_table(common);
  return change;
}

/// In the pack that is added next.
Subtree ChosenChange::next_cell(size_t place) const { return cell_at(cell_of_row(key_.size() + packs_.size()), place); }

void ChosenChange::pack_values(const Replacements& changes) {
  build::Subtrees open;
  const auto close = [&] {
    if (!open.empty()) packs_.push_back(pack_of(std::exchange(open, {})));
  };
  for (const SyntaxNode* const assignment : clauses_.assignments) {
    const AssignmentParts term{s_, *assignment};
    build::Subtrees cells;
    if (term.query != nullptr) {
      close();
      while (cells.size() < term.columns.size()) cells.push_back(next_cell(cells.size()));
      packs_.push_back(pack_of_query(changes.of(*term.query).children().front(), cells.size()));
    }
    for (const SyntaxNode* const part : term.parts) {
      if (open.size() == packed_max) close();
      cells.push_back(next_cell(open.size()));
      open.push_back(changes.of(*part));
    }
    if (!cells.empty()) values_.push_back({&term.value, row_or_value(std::move(cells))});
  }
  close();
}

/// Its pack has a JSON array of the packs of its rows. The subquery runs once, so all chosen rows share it.
void ChosenChange::pack_table(const LoadedOnce::CommonTable& table) {
  tables_.push_back({table, next_cell(0)});
  const std::vector<std::string> names = build::numbered_names(table.width);
  const Subtree all = build::common_table("$all", names, build::fill<"SELECT * FROM _1">(build::table(table.name)));
  packs_.push_back(
      build::subquery(build::query({.with = build::with({all}),
                                    .results = {pack_of({build::call("json_group_array", {pack_of(build::columns(names))})})},
                                    .from = build::from(build::table("$all"))})));
}

Subtree ChosenChange::condition(const std::string& stage) const {
  build::Subtrees columns, cells;
  for (const auto& [column, collation] : key_) {
    columns.push_back(build::collate(build::column(stage, column), collation));
    cells.push_back(cell_of_row(cells.size()));
  }
  const Subtree key = row_or_value(std::move(columns));
  build::Subtrees terms{values_.empty() ? build::fill<"_1 IN (SELECT _2 FROM _3)">(key, cells, build::table(chosen_names().table))
                                        : build::infix(key, "=", row_or_value(cells))};
  // These make SQLite run the common tables before a trigger can clear the list.
  for (const PackedTable& packed : tables_)
    terms.push_back(build::fill<"(SELECT count(*) FROM _1) >= 0">(build::table(packed.table.name)));
  return build::all_of(std::move(terms));
}

void ChosenChange::apply(const std::string& stage, Replacements& changes) const {
  for (const auto& [value, cells] : values_) changes.replace(*value, cells);
  for (const auto& [table, rows] : tables_)
    changes.replace(*table.body, unpacked_table(changes.of(*table.body), table.width, rows));
  for (const SyntaxNode* const clause : {clauses_.from, clauses_.where, clauses_.order_by, clauses_.limit})
    if (clause != nullptr) changes.remove(*clause);
  if (!values_.empty())
    changes.add_clause(clauses_.change, clauses_.end_of_body, build::from(build::table(chosen_names().table)));
  changes.add_clause(clauses_.change, clauses_.end_of_body, build::clause(NodeKind::where, {condition(stage)}));
}

}  // namespace ddb::sql
