#include "sql/write/chosen_rows.hpp"

#include <sqlite3.h>

#include "base/assert.hpp"
#include "sql/rewrite/chosen_change.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

struct ChosenRows::Module {
  struct List : sqlite3_vtab {
    const ChosenRows* chosen;

    static std::unique_ptr<List> connect(void* aux, const char*, std::string& declaration) {
      // Not HIDDEN: in a trigger, SQLite 3.54 reads the FROM of an UPDATE through a subquery.
      declaration = "CREATE TABLE x(" + quote_name(chosen_names().column) + ")";
      return std::make_unique<List>(sqlite3_vtab{}, static_cast<const ChosenRows*>(aux));
    }
    static int best_index(sqlite3_index_info& info) {
      info.estimatedCost = 1;
      info.estimatedRows = 1;  // so it is the outer loop, and the stage is searched by its key
      return SQLITE_OK;
    }
  };

  struct Cursor : sqlite3_vtab_cursor {
    size_t row = 0;

    const std::vector<size_t>& rows() const { return static_cast<const List*>(pVtab)->chosen->rows_; }
    int filter(int, std::span<sqlite3_value*>) { return row = 0, SQLITE_OK; }
    void next() { ++row; }
    bool at_end() const { return row >= rows().size(); }
    void column(sqlite3_context* context, int) const { sqlite3_result_int64(context, static_cast<int64_t>(rows()[row])); }
    int64_t rowid() const { return static_cast<int64_t>(row); }
  };

  static ChosenRows& self(sqlite3_context* context) { return *static_cast<ChosenRows*>(sqlite3_user_data(context)); }

  static void pack(sqlite3_context* context, int count, sqlite3_value** values) {
    sqlite3_result_int64(context, std::ssize(self(context).cells_));
    for (sqlite3_value* value : std::span{values, values + count}) self(context).append(to_owned(view_of(value)));
  }

  /// NULL for NULL: a subquery without a row has made no pack.
  static void cell(sqlite3_context* context, int, sqlite3_value** place) {
    const std::vector<Value>& cells = self(context).cells_;
    const auto at = static_cast<size_t>(sqlite3_value_int64(*place));
    if (sqlite3_value_type(*place) != SQLITE_NULL && at < cells.size()) set_result(context, to_view(cells[at]));
  }
};

ChosenRows::ChosenRows(sqlite3* db) {
  const auto add = [&](const std::string& name, int arguments, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    sqlite3_create_function_v2(db, name.c_str(), arguments, SQLITE_UTF8, this, function, nullptr, nullptr, nullptr);
  };
  add(chosen_names().pack, -1, Module::pack);
  add(chosen_names().cell, 1, Module::cell);
  const sqlite3_module& module = table_module<Module::List, Module::Cursor>;
  DDB_ASSERT(sqlite3_create_module_v2(db, chosen_names().table.c_str(), &module, this, nullptr) == SQLITE_OK);
}

void ChosenRows::clear() {
  cells_ = std::vector<Value>{};  // frees the memory
  rows_ = std::vector<size_t>{};
  bytes_ = 0;
}

void ChosenRows::add(const Table& table, const Row& row, std::span<sqlite3_value*> packs) {
  rows_.push_back(cells_.size());
  if (table.has_rowid()) append(row.rowid);
  for (size_t i = 0; !table.has_rowid() && i < table.primary_key.size(); ++i)
    append(row.values[table.position(table.primary_key[i].column)]);
  for (sqlite3_value* pack : packs) append(to_owned(view_of(pack)));
}

void ChosenRows::append(Value value) {
  if (const auto* const text = std::get_if<std::string>(&value)) bytes_ += text->size();
  if (const auto* const blob = std::get_if<codec::Blob>(&value)) bytes_ += blob->bytes.size();
  cells_.push_back(std::move(value));
}

}  // namespace ddb::sql
