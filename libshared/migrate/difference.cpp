#include "migrate/difference.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>

#include "migrate/changes.hpp"
#include "migrate/match.hpp"
#include "migrate/row_security.hpp"
#include "migrate/trace.hpp"

namespace ddb::migrate {

namespace {

using sql::Column;
using sql::Schema;
using sql::Table;

/// What the parts down make of the schema after; nullptr: one of the migrations has none.
Result<std::unique_ptr<Trace>> run_down(const Schema& after, const std::vector<Migration>& migrations, std::string_view now) {
  if (!std::ranges::all_of(migrations, [](const Migration& migration) { return migration.down.has_value(); })) return nullptr;
  auto trace = Trace::open(after, now);
  if (!trace) return trace;
  for (const Migration& migration : migrations | std::views::reverse)
    if (auto done = (*trace)->run(*migration.down); !done) return std::unexpected(done.error());
  return trace;
}

std::vector<Made> made_up(const Table& before, const Table& after, const std::map<uint32_t, Cell>& cells) {
  std::vector<Made> up;
  for (const Column& column : after.columns) {
    const auto cell = cells.find(column.id);
    if (cell == cells.end() || cell->second.same == column.id) continue;
    const bool constant = before.column(column.id) == nullptr && cell->second.reads.empty();  // Column::missing has it
    if (!constant) up.push_back({column.id, cell->second.text, cell->second.reads, cell->second.place});
  }
  return up;
}

/// What old clients see of a table.
class Down {
 public:
  Down(const Table& before, const Table& after, const Trace* trace) : before_{before}, after_{after} {
    if (trace == nullptr) return;
    for (const auto& [id, rows] : trace->rows()) {
      if (rows.origin != after.id) continue;
      rows_ = &rows;
      table_ = &trace->schema().tables.at(id);
      if (id != after.id) return;  // the table's own was dropped for it
    }
  }

  void fill(TableChange& change) const {
    for (const Column& column : before_.columns) {
      if (column.generated != sql::Generated::no) continue;
      const Column* back = table_ == nullptr ? nullptr : table_->find_column(column.name);
      const auto cell = back == nullptr ? std::map<uint32_t, Cell>::const_iterator{} : rows_->cells.find(back->id);
      const bool found = back != nullptr && cell != rows_->cells.end();
      const bool there = after_.column(column.id) != nullptr;
      if (found && cell->second.same == column.id && there) continue;
      if (found && cell->second.told) {
        change.down.push_back({column.id, cell->second.text, cell->second.reads, cell->second.place});
      } else if (!there) {
        if (!found) change.untold.push_back(column.id);
        if (column.not_null && column.default_sql.empty()) change.impossible.push_back(column.id);
      }
    }
  }

 private:
  const Table& before_;
  const Table& after_;
  const Rows* rows_ = nullptr;  // as the parts down leave them
  const Table* table_ = nullptr;
};

/// Whether the parts down lead to the schema before. Who is called the same is the same.
std::optional<Remark> where_down_ends(const Schema& before, const Schema& after, const Trace& down) {
  auto back = match(after, down);
  if (!back) return std::nullopt;  // rows that cannot come back are told by column
  for (const auto& [id, table] : back->schema.tables)
    if (before.find_table(table.name) == nullptr)
      return Remark{Remark::Kind::down_ends, "the part down leaves table " + table.name, down.touched(table.name)};
  for (const auto& [id, table] : before.tables) {
    const Table* is = back->schema.find_table(table.name);
    if (is == nullptr)
      return Remark{Remark::Kind::down_ends, "the part down does not bring back table " + table.name, down.touched(table.name)};
    for (const Column& column : table.columns)
      if (is->find_column(column.name) == nullptr)
        return Remark{Remark::Kind::down_ends, "the part down does not bring back column " + table.name + "." + column.name,
                      down.touched(table.name)};
    for (const Column& column : is->columns)
      if (table.find_column(column.name) == nullptr)
        return Remark{Remark::Kind::down_ends, "the part down leaves column " + table.name + "." + column.name,
                      down.touched(table.name)};
  }
  return std::nullopt;
}

/// A table that was written anew as it was stays what it was. (One that refers to a table with a new name does not.)
void keep_equal(const Schema& before, Difference& difference) {
  for (const auto& [id, table] : before.tables) {
    const bool changed = std::ranges::any_of(difference.changes, [&](const Change& change) { return change.table == id; });
    const auto now = difference.after.tables.find(id);
    if (now == difference.after.tables.end()) continue;
    if (!changed && same_text(table.sql, now->second.sql)) difference.after.tables.share(before.tables, id);
    else difference.after.tables.edit(id).version = difference.after.version;
  }
}

}  // namespace

Result<Difference> difference(const Schema& before, const std::vector<Migration>& migrations, std::string_view now) {
  auto trace = Trace::open(before, now);
  if (!trace) return std::unexpected(trace.error());
  for (const Migration& migration : migrations)
    if (auto done = (*trace)->run(migration.up); !done) return std::unexpected(done.error());
  auto matched = match(before, **trace);
  if (!matched) return std::unexpected(matched.error());
  if (auto secure = check_row_security(before, matched->schema, **trace); !secure) return std::unexpected(secure.error());
  Difference difference;
  difference.changes = changes_between(before, *matched, [&](const std::string& name) { return (*trace)->touched(name); });
  for (const auto& [place, what] : (*trace)->hidden())
    difference.remarks.push_back(
        {Remark::Kind::hidden, what + " is there already, and is another: IF NOT EXISTS leaves it as it is", place});
  for (const auto& [id, table] : (*trace)->schema().tables) {
    if ((*trace)->rows().at(id).origin != 0) continue;
    const auto inserts = (*trace)->inserts(table);
    if (!inserts) return std::unexpected(inserts.error());
    std::ranges::copy(*inserts, std::back_inserter(difference.seeds));
  }
  difference.after = std::move(matched->schema);
  keep_equal(before, difference);

  auto down = run_down(difference.after, migrations, now);
  if (!down) return std::unexpected(down.error());
  for (const auto& [id, cells] : matched->cells) {
    TableChange change{.table = id, .up = {}, .down = {}, .untold = {}, .impossible = {}, .lacking = {}};
    size_t changed = 0;
    for (const Change& one : difference.changes) {
      if (one.table != id) continue;
      ++changed;
      change.work = std::max(change.work, one.work);
      (one.refers ? change.refers : change.tightens) |= one.work == Work::look;
      change.loosens |= one.loosens && !one.refers;
    }
    if (changed == 0) continue;
    const Table &was = before.tables.at(id), &is = difference.after.tables.at(id);
    change.up = made_up(was, is, cells);
    // Rows that are there get other values, and that is all: no schema has to change for it.
    const bool only_rows = changed == change.up.size() &&
                           std::ranges::all_of(change.up, [&](const Made& made) { return was.column(made.column) != nullptr; });
    if (only_rows)
      return fail(Code::bad_data,
                  to_string(change.up.front().place) + ": this changes rows of " + was.name + " and nothing else about it",
                  "run it as a script, before the migration or after it");
    for (const Column& column : is.columns) {
      const bool told = was.column(column.id) != nullptr || !column.missing.empty() ||
                        std::ranges::find(change.up, column.id, &Made::column) != change.up.end();
      if (column.not_null && column.generated == sql::Generated::no && !told) change.lacking.push_back(column.id);
    }
    Down{was, is, down->get()}.fill(change);
    difference.tables.push_back(std::move(change));
  }
  if (*down != nullptr)
    if (auto remark = where_down_ends(before, difference.after, **down)) {
      const Script& last = *migrations.front().down;
      if (remark->place.file.empty()) remark->place = {last.file, last.line, 1};
      difference.remarks.push_back(*std::move(remark));
    }
  return difference;
}

Result<Schema> schema_of(const Script& script) {
  auto trace = Trace::open(Schema{}, {});
  if (!trace) return std::unexpected(trace.error());
  if (auto done = (*trace)->run(script, Trace::Takes::definitions); !done) return std::unexpected(done.error());
  return (*trace)->schema();
}

}  // namespace ddb::migrate
