#include "sql/read/list_table.hpp"

#include <span>
#include <utility>

#include "sql/parse/schema.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

struct ListModule {
  std::string columns;
  ListSource rows;
  int name_column;
};
struct ListTable : FallibleTable {
  explicit ListTable(ListModule& of) : FallibleTable{}, source{of} {}
  static std::unique_ptr<ListTable> connect(void* aux, const char*, std::string& declaration) {
    auto* source = static_cast<ListModule*>(aux);
    declaration = "CREATE TABLE x(" + source->columns + ")";
    return std::make_unique<ListTable>(*source);
  }

  int best_index(sqlite3_index_info& info) {
    info.estimatedCost = 10'000;
    info.estimatedRows = 1'000;
    for (int i = 0; i < info.nConstraint; ++i) {
      const auto& constraint = info.aConstraint[i];
      if (constraint.usable == 0 || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ || constraint.iColumn < 0) continue;
      if (source.name_column >= 0 && constraint.iColumn != source.name_column) continue;
      info.aConstraintUsage[i].argvIndex = 1;
      info.aConstraintUsage[i].omit = source.name_column >= 0;  // others SQLite checks again
      info.idxNum = constraint.iColumn + 1;
      info.estimatedCost = 1'000;
      info.estimatedRows = 10;
      break;
    }
    return SQLITE_OK;
  }

  ListModule& source;
};

class ListCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int column, std::span<sqlite3_value*> values) {
    ListModule& source = static_cast<ListTable*>(pVtab)->source;
    auto rows = source.rows();
    if (!rows) return static_cast<ListTable*>(pVtab)->report(rows.error());
    rows_ = *std::move(rows);
    at_ = 0;
    const bool named = column > 0 && column - 1 == source.name_column;
    name_column_ = named ? column - 1 : -1;
    const auto* name = named ? reinterpret_cast<const char*>(sqlite3_value_text(values[0])) : nullptr;
    name_ = name == nullptr ? "" : name;
    const bool integer =
        !named && column > 0 && !values.empty() && sqlite3_value_type(values[0]) == SQLITE_INTEGER;  // a text may be a number
    wanted_column_ = integer ? column - 1 : -1;
    wanted_ = integer ? sqlite3_value_int64(values[0]) : 0;
    skip();
    return SQLITE_OK;
  }
  void next() {
    ++at_;
    skip();
  }
  bool at_end() const { return at_ >= rows_->size(); }
  void column(sqlite3_context* context, int column) const { set_result(context, codec::to_view(value(column))); }
  int64_t rowid() const { return static_cast<int64_t>(at_) + 1; }

 private:
  const codec::Value& value(int column) const { return (*rows_)[at_][static_cast<size_t>(column)]; }
  bool passes() const {
    if (name_column_ >= 0) {
      const auto* text = std::get_if<std::string>(&value(name_column_));
      return text != nullptr && same_name(*text, name_);
    }
    const auto* number = wanted_column_ < 0 ? nullptr : std::get_if<int64_t>(&value(wanted_column_));
    return number == nullptr || *number == wanted_;
  }
  void skip() {
    while (!at_end() && !passes()) ++at_;
  }

  std::shared_ptr<const ListRows> rows_;
  size_t at_ = 0;
  int wanted_column_ = -1;  // with `wanted_` in it, or something that is no integer; none: all rows
  int64_t wanted_ = 0;
  int name_column_ = -1;  // with `name_` in it
  std::string name_;
};

}  // namespace

int register_list_table(sqlite3* db, const std::string& name, std::string columns, ListSource rows, int name_column) {
  return sqlite3_create_module_v2(db, name.c_str(), &table_module<ListTable, ListCursor>,
                                  new ListModule{std::move(columns), std::move(rows), name_column},
                                  [](void* source) { delete static_cast<ListModule*>(source); });
}

}  // namespace ddb::sql
