#include "pg/query/tree/table_functions.hpp"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>

#include "codec/row.hpp"
#include "pg/type/array.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/long_call.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/module.hpp"
#include "sql/row/spill_queue.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

struct NamedTable : sql::FallibleTable {
  static std::unique_ptr<NamedTable> connect(void*, const char* name, std::string& declaration) {
    auto table = std::make_unique<NamedTable>();
    // NOLINTBEGIN(bugprone-unchecked-string-to-number-conversion): nine digits cannot overflow, and any mask will do
    if (std::sscanf(name, "pg_unnest_%9d_%9d_%" SCNu64, &table->arguments, &table->columns, &table->texts) < 2 &&
        std::sscanf(name, "pg_lateral_lent_%9d", &table->columns) != 1 &&
        std::sscanf(name, "pg_lateral_%9d", &table->columns) != 1)
      return nullptr;
    // NOLINTEND(bugprone-unchecked-string-to-number-conversion)
    // For ten rows SQLite builds no index, and a join of two transition tables would take quadratic time.
    if (std::string_view{name}.starts_with(lent_prefix.substr(1))) table->rows = 100;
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
    info.estimatedCost = rows;
    info.estimatedRows = rows;
    return given == arguments ? SQLITE_OK : SQLITE_CONSTRAINT;
  }

  int arguments = 1;
  int columns = 0;  // without the hidden ones, which are the arguments
  uint64_t texts = 0;
  int rows = 10;  // an estimate
};

class UnnestCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*> values) try {
    const sql::LongCall long_call;
    arrays_.clear();
    at_ = rows_ = 0;
    for (sqlite3_value* value : values) {
      const auto* text = reinterpret_cast<const char*>(sqlite3_value_text(value));
      arrays_.push_back(text == nullptr ? Array{} : leaves_of(text));
      rows_ = std::max(rows_, arrays_.back().size());
    }
    return SQLITE_OK;
  } catch (const sql::Interrupted&) {
    return SQLITE_INTERRUPT;
  }
  void next() { ++at_; }
  bool at_end() const { return at_ >= rows_; }
  void column(sqlite3_context* context, int column) const {
    const auto array = static_cast<size_t>(column);
    if (array == arrays_.size()) sqlite3_result_int64(context, rowid() + 1);
    if (array >= arrays_.size() || at_ >= arrays_[array].size()) return;
    const auto& element = arrays_[array][at_];
    const bool text = (static_cast<const NamedTable*>(pVtab)->texts >> std::min<size_t>(array, 63) & 1) != 0;
    if (text && element) sql::set_result(context, std::string_view{*element});
    else sql::set_result(context, codec::to_view(element_value(element)));
  }
  int64_t rowid() const { return static_cast<int64_t>(at_); }

 private:
  std::vector<Array> arrays_;
  size_t at_ = 0;
  size_t rows_ = 0;
};

constexpr size_t rows_bytes_max = size_t{256} << 20;  // of one query

// pg_rows(): rows one behind the other, each after its length.

void append_encoded(Bytes& rows, BytesView row) {
  const auto size = static_cast<uint32_t>(row.size());
  rows.append(reinterpret_cast<const char*>(&size), sizeof size).append(row);
}

void append_row(Bytes& rows, int count, sqlite3_value** values) {
  std::vector<codec::ValueView> cells;
  for (int i = 0; i < count; ++i) cells.push_back(sql::view_of(values[i]));
  append_encoded(rows, codec::encode_row(0, cells));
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

thread_local std::map<int64_t, const sql::SpillList*> lent_lists;  // by their handles

class LentCursor : public sqlite3_vtab_cursor {
 public:
  int filter(int, std::span<sqlite3_value*> values) {
    const auto list = lent_lists.find(sqlite3_value_int64(values[0]));
    if (list == lent_lists.end())
      return failed({SqlState::object_not_in_prerequisite_state, "a transition table can only be read by its trigger"});
    reader_.emplace(*list->second);
    size_ = list->second->size();
    return move_to(0);
  }
  int next() { return move_to(at_ + 1); }
  bool at_end() const { return at_ >= size_; }
  void column(sqlite3_context* context, int column) const {
    if (const auto cell = row_.cell(static_cast<uint32_t>(column))) sql::set_result(context, *cell);
  }
  int64_t rowid() const { return static_cast<int64_t>(at_); }

 private:
  int move_to(size_t index) {
    at_ = index;
    if (at_end()) return SQLITE_OK;
    const auto packed = reader_->at(at_);
    const auto opened = packed ? row_.open(*packed) : std::unexpected(packed.error());
    return opened ? SQLITE_OK : failed(opened.error());
  }
  int failed(Error error) { return static_cast<NamedTable*>(pVtab)->report(std::move(error)); }

  std::optional<sql::SpillList::Reader> reader_;
  mutable codec::RowReader row_;
  size_t at_ = 0;
  size_t size_ = 0;
};

/// nullptr: it is none of these functions.
const sqlite3_module* module_named(std::string_view name) {
  if (name.starts_with(unnest_prefix.substr(1))) return &sql::table_module<NamedTable, UnnestCursor>;
  if (name.starts_with(lent_prefix.substr(1))) return &sql::table_module<NamedTable, LentCursor>;
  return name.starts_with(lateral_prefix.substr(1)) ? &sql::table_module<NamedTable, LateralCursor> : nullptr;
}

}  // namespace

std::string unnest_function(size_t arrays, const std::vector<std::string>& columns, uint64_t texts) {
  std::string name = "pg_unnest_" + std::to_string(arrays) + "_" + std::to_string(columns.size()) +
                     (texts == 0 ? "" : "_" + std::to_string(texts)) + "(";
  for (const std::string& column : columns) name += sql::quote_name(column) + ", ";
  for (size_t i = 0; i < arrays; ++i) name += (i == 0 ? "pg_array" : ", pg_array") + std::to_string(i) + " HIDDEN";
  return name + ")";
}

std::string lateral_function(const std::vector<std::string>& columns) {
  std::string name = "pg_lateral_" + std::to_string(columns.size()) + "(";
  for (const std::string& column : columns) name += sql::quote_name(column) + ", ";
  return name + "pg_rows HIDDEN)";
}

int add_rows_aggregate(sqlite3* db) {
  return sqlite3_create_function_v2(db, "pg_rows", -1, SQLITE_UTF8, nullptr, nullptr, add_row, give_rows, nullptr) |
         sqlite3_create_function_v2(db, "pg_one_row", -1, SQLITE_UTF8, nullptr, give_one_row, nullptr, nullptr, nullptr);
}

void add_packed_row(Bytes& rows, std::span<const codec::Value> row) { append_encoded(rows, sql::pack_values(row)); }

Result<std::vector<codec::Value>> unpacked_row(const codec::ValueView& packed) {
  const auto* const blob = std::get_if<codec::BlobView>(&packed);
  if (blob == nullptr || blob->bytes.size() < sizeof(uint32_t)) return codec::damaged_cells();
  return sql::unpack_values(blob->bytes.substr(sizeof(uint32_t)));
}

std::string lent_function(const std::vector<std::string>& columns) {
  return lateral_function(columns).replace(0, lateral_prefix.size() - 1, lent_prefix.substr(1));
}

LentRows::LentRows(const sql::SpillList& rows) {
  do sqlite3_randomness(sizeof handle_, &handle_);
  while (!lent_lists.emplace(handle_, &rows).second);
}

LentRows::~LentRows() { lent_lists.erase(handle_); }

std::vector<std::string> TableFunctions::called_by(std::string_view sql) {
  return sql.contains('"') ? called_by(sql::parse_statement(sql)) : std::vector<std::string>{};
}

std::vector<std::string> TableFunctions::called_by(const sql::ParsedStatement& s) {
  std::vector<std::string> names;
  if (!s.text.contains('"')) return names;  // their names need quotes
  for (const sql::SourceName& source : sql::sources_of(s))
    if (std::string name = s.name(source.name); module_named(name) != nullptr) names.push_back(std::move(name));
  return names;
}

std::vector<std::string> TableFunctions::called_by(const sql::SchemaObject& view) {
  const auto is_one = [](const auto& function) { return module_named(function.first) != nullptr; };
  return std::ranges::any_of(descriptor_of(view).uses.functions, is_one) ? called_by(view.sql) : std::vector<std::string>{};
}

bool TableFunctions::add(std::span<const std::string> names) {
  for (const std::string& name : names) {
    if (module_named(name) == nullptr || known_.contains(name)) continue;
    if (known_.size() >= functions_max ||
        sqlite3_create_module_v2(db_, name.c_str(), module_named(name), nullptr, nullptr) != SQLITE_OK)
      return false;
    known_.insert(name);
  }
  return true;
}

}  // namespace ddb::pg
