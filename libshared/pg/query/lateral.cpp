#include "pg/query/lateral.hpp"

#include <cstdio>
#include <cstring>
#include <memory>

#include "codec/row.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

constexpr size_t rows_bytes_max = size_t{256} << 20;  // of one query

// pg_rows(): rows one behind the other, each after its length.

void append_row(Bytes& rows, int count, sqlite3_value** values) {
  std::vector<codec::ValueView> cells;
  for (int i = 0; i < count; ++i) cells.push_back(sql::view_of(values[i]));
  const Bytes row = codec::encode_row(0, cells);
  const auto size = static_cast<uint32_t>(row.size());
  rows.append(reinterpret_cast<const char*>(&size), sizeof size).append(row);
}

void add_row(sqlite3_context* context, int count, sqlite3_value** values) {
  auto** rows = static_cast<Bytes**>(sqlite3_aggregate_context(context, sizeof(Bytes*)));
  if (rows == nullptr) return sqlite3_result_error_nomem(context);
  if (*rows == nullptr) *rows = new Bytes;
  append_row(**rows, count, values);
  if ((*rows)->size() > rows_bytes_max) sqlite3_result_error_toobig(context);
}

void give_one_row(sqlite3_context* context, int count, sqlite3_value** values) {
  Bytes rows;
  append_row(rows, count, values);
  sqlite3_result_blob64(context, rows.data(), rows.size(), SQLITE_TRANSIENT);
}

void give_rows(sqlite3_context* context) {
  auto** held = static_cast<Bytes**>(sqlite3_aggregate_context(context, 0));
  if (held == nullptr || *held == nullptr) return;  // NULL: no rows
  const std::unique_ptr<Bytes> rows{*held};
  sqlite3_result_blob64(context, rows->data(), rows->size(), SQLITE_TRANSIENT);
}

struct LateralTable : sqlite3_vtab {
  static std::unique_ptr<LateralTable> connect(void*, const char* name, std::string& declaration) {
    auto table = std::make_unique<LateralTable>();
    if (std::sscanf(name, "pg_lateral_%d", &table->columns) != 1) return nullptr;
    declaration = "CREATE TABLE " + std::string{name};
    return table;
  }

  int best_index(sqlite3_index_info& info) {
    for (int i = 0; i < info.nConstraint; ++i) {
      const auto& constraint = info.aConstraint[i];
      if (constraint.iColumn != columns || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ) continue;
      if (constraint.usable == 0) return SQLITE_CONSTRAINT;
      info.aConstraintUsage[i] = {.argvIndex = 1, .omit = 1};
      info.estimatedCost = 10;
      info.estimatedRows = 10;
      return SQLITE_OK;
    }
    return SQLITE_CONSTRAINT;
  }

  int columns = 0;  // the hidden one behind them has the rows
};

class LateralCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*> values) {
    const auto* bytes = static_cast<const char*>(sqlite3_value_blob(values[0]));
    rows_.assign(bytes == nullptr ? "" : bytes, bytes == nullptr ? 0 : static_cast<size_t>(sqlite3_value_bytes(values[0])));
    next_ = 0;
    number_ = -1;
    next();
    return SQLITE_OK;
  }
  void next() {
    ++number_;
    at_end_ = next_ >= rows_.size();
    if (at_end_) return;
    uint32_t size = 0;
    std::memcpy(&size, rows_.data() + next_, sizeof size);
    at_end_ = !row_.open(BytesView{rows_}.substr(next_ + sizeof size, size));
    next_ += sizeof size + size;
  }
  bool at_end() const { return at_end_; }
  void column(sqlite3_context* context, int column) const {
    if (const auto cell = row_.cell(static_cast<uint32_t>(column))) sql::set_result(context, *cell);
  }
  int64_t rowid() const { return number_; }

 private:
  Bytes rows_;
  size_t next_ = 0;  // where the row behind this one begins
  mutable codec::RowReader row_;
  int64_t number_ = 0;
  bool at_end_ = true;
};

}  // namespace

std::string lateral_function(const std::vector<std::string>& columns) {
  std::string name = "pg_lateral_" + std::to_string(columns.size()) + "(";
  for (const std::string& column : columns) name += sql::quote_name(column) + ", ";
  return sql::quote_name(name + "pg_rows HIDDEN)");
}

const sqlite3_module& lateral_module() { return sql::table_module<LateralTable, LateralCursor>; }

int add_rows_aggregate(sqlite3* db) {
  return sqlite3_create_function_v2(db, "pg_rows", -1, SQLITE_UTF8, nullptr, nullptr, add_row, give_rows, nullptr) |
         sqlite3_create_function_v2(db, "pg_one_row", -1, SQLITE_UTF8, nullptr, give_one_row, nullptr, nullptr, nullptr);
}

}  // namespace ddb::pg
