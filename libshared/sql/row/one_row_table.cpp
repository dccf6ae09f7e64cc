#include "sql/row/one_row_table.hpp"

#include <utility>

#include "sql/row/module.hpp"

namespace ddb::sql {

struct OneRowTable::Module : sqlite3_vtab {
  explicit Module(const OneRowTable& of) : sqlite3_vtab{}, owner{of} {}
  static std::unique_ptr<Module> connect(void* aux, const char*, std::string& declaration) {
    const auto& of = *static_cast<const OneRowTable*>(aux);
    declaration = "CREATE TABLE x(" + declared_columns(of.table_) + ")";
    return std::make_unique<Module>(of);
  }
  static int best_index(sqlite3_index_info&) { return SQLITE_OK; }

  const OneRowTable& owner;
};

class OneRowTable::Cursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*>) {
    current_ = owner().row_;
    return SQLITE_OK;
  }
  void next() { current_ = nullptr; }
  bool at_end() const { return current_ == nullptr; }
  void column(sqlite3_context* context, int position) const {
    const Table& table = owner().table_;
    set_result(context, column_value(table, *current_, table.columns[static_cast<size_t>(position)].id));
  }
  int64_t rowid() const { return current_->rowid; }

 private:
  const OneRowTable& owner() const { return static_cast<Module*>(pVtab)->owner; }

  const RowView* current_ = nullptr;
};

OneRowTable::OneRowTable(sqlite3* db, const Table& table, std::string name) : db_{db}, table_{table}, name_{std::move(name)} {
  sqlite3_create_module_v2(db_, name_.c_str(), &table_module<Module, Cursor>, this, nullptr);
}

OneRowTable::~OneRowTable() { sqlite3_create_module_v2(db_, name_.c_str(), nullptr, nullptr, nullptr); }

int OneRowTable::step(const Query& query, const RowView& row) {
  const RowView* const outer = std::exchange(row_, &row);
  const int code = query.step();
  row_ = outer;
  return code;
}

}  // namespace ddb::sql
