#include "pg/query/unnest.hpp"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <memory>

#include "pg/type/array.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/module.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

/// pg_unnest_2_3_1("a", "b", "n", a0 HIDDEN, a1 HIDDEN): of 2 arrays, with 3 columns, the elements of the first being text. SQLite
/// reads it as CREATE TABLE.
constexpr std::string_view module_prefix = "pg_unnest_";

struct UnnestTable : sqlite3_vtab {
  static std::unique_ptr<UnnestTable> connect(void*, const char* name, std::string& declaration) {
    auto table = std::make_unique<UnnestTable>();
    if (std::sscanf(name, "pg_unnest_%d_%d_%" SCNu64, &table->arrays, &table->columns, &table->texts) < 2) return nullptr;
    declaration = "CREATE TABLE " + std::string{name};
    return table;
  }

  int best_index(sqlite3_index_info& info) {
    int given = 0;
    for (int i = 0; i < info.nConstraint; ++i) {
      const auto& constraint = info.aConstraint[i];
      if (constraint.iColumn < columns || constraint.op != SQLITE_INDEX_CONSTRAINT_EQ) continue;
      if (constraint.usable == 0) return SQLITE_CONSTRAINT;
      info.aConstraintUsage[i].argvIndex = constraint.iColumn - columns + 1;
      info.aConstraintUsage[i].omit = 1;
      ++given;
    }
    info.estimatedCost = 10;
    info.estimatedRows = 10;
    return given == arrays ? SQLITE_OK : SQLITE_CONSTRAINT;
  }

  int arrays = 0;
  int columns = 0;  // without the hidden ones, which are the arrays
  uint64_t texts = 0;
};

class UnnestCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*> values) {
    arrays_.clear();
    at_ = rows_ = 0;
    for (sqlite3_value* value : values) {
      const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(value));
      arrays_.push_back(text == nullptr ? Array{} : leaves_of(text));
      rows_ = std::max(rows_, arrays_.back().size());
    }
    return SQLITE_OK;
  }
  void next() { ++at_; }
  bool at_end() const { return at_ >= rows_; }
  void column(sqlite3_context* context, int column) const {
    const auto array = static_cast<size_t>(column);
    if (array == arrays_.size()) sqlite3_result_int64(context, rowid() + 1);
    if (array >= arrays_.size() || at_ >= arrays_[array].size()) return;
    const auto& element = arrays_[array][at_];
    const bool text = (static_cast<const UnnestTable*>(pVtab)->texts >> std::min<size_t>(array, 63) & 1) != 0;
    if (text && element) sql::set_result(context, std::string_view{*element});
    else sql::set_result(context, codec::to_view(element_value(element)));
  }
  int64_t rowid() const { return static_cast<int64_t>(at_); }

 private:
  std::vector<Array> arrays_;
  size_t at_ = 0;
  size_t rows_ = 0;
};

}  // namespace

std::string unnest_function(size_t arrays, const std::vector<std::string>& columns, uint64_t texts) {
  std::string name = std::string{module_prefix} + std::to_string(arrays) + "_" + std::to_string(columns.size()) +
                     (texts == 0 ? "" : "_" + std::to_string(texts)) + "(";
  for (const std::string& column : columns) name += sql::quote_name(column) + ", ";
  for (size_t i = 0; i < arrays; ++i) name += (i == 0 ? "pg_array" : ", pg_array") + std::to_string(i) + " HIDDEN";
  return sql::quote_name(name + ")");
}

const sqlite3_module& unnest_module() { return sql::table_module<UnnestTable, UnnestCursor>; }

}  // namespace ddb::pg
