#include "sql/read/row_reads.hpp"

#include <utility>

#include "base/assert.hpp"
#include "env/span.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/second_keys.hpp"

namespace ddb::sql {

namespace {

Result<std::vector<std::optional<Bytes>>> one(Result<std::optional<Bytes>> value) {
  if (!value) return std::unexpected(std::move(value.error()));
  return std::vector{*std::move(value)};
}

/// K21: the cells that FOR KEY SHARE keeps as they are: those of the keys that a reference could name.
env::Cells cells_of_unique_keys(const Table& table) {
  env::Cells cells = env::least_cells;
  for (const Index& index : table.indexes) {
    if (!index.unique || index.has_expressions()) continue;
    for (const KeyColumn& part : index.columns) cells |= env::cell_bit(part.column);
  }
  return cells;
}

/// Those that SQLite has said it will use, where it may be spared the others.
Result<std::vector<std::optional<Bytes>>> read_planned_columns(const CursorSource& source, ReadPage& page,
                                                               const std::vector<Bytes>& keys) {
  ReadContext& context = source.context();
  Reader& reader = source.reader();
  if (!source.plan().columns || source.sorts() || context.locks != env::LockMode::none || context.older_nodes)
    return reader.get(keys);
  auto values = reader.get(keys, selection_of_columns(source.table(), *source.plan().columns));
  context.older_nodes = !values && values.error().code == Code::usage;
  if (context.older_nodes) return reader.get(keys);
  page.some_columns = true;
  return values;
}

}  // namespace

Result<std::vector<std::optional<Bytes>>> read_rows_for(const CursorSource& source, ReadPage& page,
                                                        const std::vector<Bytes>& keys, bool is_last) {
  const ReadPlan& plan = source.plan();
  Reader& reader = source.reader();
  if (keys.size() != 1) return read_planned_columns(source, page, keys);
  if (source.for_update()) {
    auto row = reader.get_locked(keys.front(), source.lock_mode());
    // P12 would only check that the row still exists, and this lock lets others update it.
    if (row && source.lock_mode() == env::LockMode::key_share && !reader.knows(keys.front())) {
      page.some_columns |= !source.sorts() && plan.cells != env::all_cells;
      reader.note_read(env::with_cells(env::point_span(keys.front()), source.sorts() ? env::all_cells : plan.cells));
    }
    return one(std::move(row));
  }
  if (source.index() == nullptr && is_last && source.is_only_lookup()) return one(reader.get_now(keys.front()));
  if (source.context().one_query || source.sorts() || plan.cells == env::all_cells) return one(reader.get(keys.front()));
  page.some_columns = true;  // CV3: any other column has to be read again
  return one(reader.get_cells(keys.front(), plan.cells));
}

Result<void> load_rows_of_entries(const CursorSource& source, const CursorPage& page) {
  ReadPage& rows = page.rows();
  DDB_ASSERT(source.index() != nullptr);
  const std::vector<env::KeyValue>& entries = rows.read;
  rows.decoded.row = SIZE_MAX;
  rows.row_keys.resize(entries.size());
  rows.row_values.resize(entries.size());
  std::vector<Bytes> keys;
  for (size_t i = page.position(); i < (rows.is_batch ? page.size() : entries.size()); ++i) {
    auto key = row_key_of_entry(source.table(), *source.index(), entries[i].key, entries[i].value);
    if (!key) return std::unexpected(key.error());
    keys.push_back(std::move(*key));
  }
  const uint64_t before = source.reader().requests();
  auto values = read_rows_for(source, rows, keys, false);
  if (!values) return std::unexpected(values.error());
  source.spent_since(before, keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!(*values)[i])
      return fail(Code::bad_data,
                  "index " + source.index()->name + " of table " + source.table().name + " has an entry without a row");
    rows.row_keys[page.position() + i] = std::move(keys[i]);
    rows.row_values[page.position() + i] = std::move((*values)[i]);
  }
  return {};
}

Result<void> lock_page(const CursorSource& source, const CursorPage& page) {
  ReadContext& context = source.context();
  const Table& table = source.table();
  Reader& reader = source.reader();
  std::vector<Bytes> rows;
  for (size_t i = 0; i < page.size(); ++i) {
    const env::KeyValue& read = page.at(i);
    auto key =
        source.index() == nullptr ? Result<Bytes>{read.key} : row_key_of_entry(table, *source.index(), read.key, read.value);
    if (!key) return std::unexpected(key.error());
    rows.push_back(*std::move(key));
  }
  if (auto locked = reader.lock(rows, context.locks); !locked) return locked;
  if (context.locks == env::LockMode::key_share) {
    const env::Cells cells = cells_of_unique_keys(table);
    for (const Bytes& row : rows)
      if (!reader.knows(row)) reader.note_read(env::with_cells(env::point_span(row), cells));
  }
  if (auto added = add_second_keys(reader, table, rows); !added) return added;
  if (context.locks > env::LockMode::key_share) reader.keep(rows, context.locks > env::LockMode::share);
  return {};
}

}  // namespace ddb::sql
