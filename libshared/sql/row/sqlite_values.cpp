#include "sql/row/sqlite_values.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <mutex>

#include "base/assert.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/functions.hpp"
#include "sql/row/guest.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/row/temporary_files.hpp"
#include "sql/row/unrefused_memory.hpp"

namespace ddb::sql {

namespace {

using codec::BlobView;
using codec::ValueView;

BytesView bytes(const void* data, int size) {
  return size == 0 ? BytesView{} : BytesView{static_cast<const char*>(data), static_cast<size_t>(size)};
}

struct SetResult {
  sqlite3_context* context;
  void operator()(std::monostate) const { sqlite3_result_null(context); }
  void operator()(int64_t integer) const { sqlite3_result_int64(context, integer); }
  void operator()(double real) const { sqlite3_result_double(context, real); }
  /// SQLite reallocates a text that comes without a final NUL as soon as somebody reads it.
  void operator()(std::string_view text) const {
    char ended[256];
    if (text.size() < sizeof ended && !text.contains('\0')) {
      ended[text.copy(ended, text.size())] = '\0';
      return sqlite3_result_text(context, ended, -1, SQLITE_TRANSIENT);
    }
    sqlite3_result_text64(context, text.data(), text.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
  }
  void operator()(BlobView blob) const {
    sqlite3_result_blob64(context, blob.bytes.empty() ? "" : blob.bytes.data(), blob.bytes.size(), SQLITE_TRANSIENT);
  }
};

/// A type that holds the word HIDDEN would hide the column; its affinity by another name does not.
std::string vtab_type(const Column& column) {
  std::string lower = column.type;
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
  const bool any = lower == "any" && column.affinity == Affinity::blob;  // of a STRICT table
  if (lower.find("hidden") == std::string::npos && !any) return column.type;
  switch (column.affinity) {
    case Affinity::blob: return "";
    case Affinity::text: return "TEXT";
    case Affinity::numeric: return "NUMERIC";
    case Affinity::integer: return "INTEGER";
    case Affinity::real: return "REAL";
  }
  return "";
}

}  // namespace

ValueView view_of(sqlite3_value* value) {
  switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER: return int64_t{sqlite3_value_int64(value)};
    case SQLITE_FLOAT: return sqlite3_value_double(value);
    case SQLITE_TEXT: {
      const auto* text = sqlite3_value_text(value);
      return std::string_view{bytes(text, sqlite3_value_bytes(value))};
    }
    case SQLITE_BLOB: {
      const auto* blob = sqlite3_value_blob(value);
      return BlobView{bytes(blob, sqlite3_value_bytes(value))};
    }
    default: return {};
  }
}

ValueView column_of(sqlite3_stmt* stmt, int column) {
  const UnrefusedMemory unrefused;
  return view_of(sqlite3_column_value(stmt, column));
}
void set_result(sqlite3_context* context, const ValueView& value) { std::visit(SetResult{context}, value); }

namespace {

struct ShowValue {
  std::string operator()(std::monostate) const { return "NULL"; }
  std::string operator()(int64_t integer) const { return fmt::format("{}", integer); }
  std::string operator()(double real) const { return fmt::format("{}", real); }
  std::string operator()(const std::string& text) const { return "'" + text + "'"; }
  std::string operator()(const codec::Blob& blob) const { return "x'" + to_hex(blob.bytes) + "'"; }
};

}  // namespace

std::string shown(const codec::Value& value) { return std::visit(ShowValue{}, value); }

std::string shown_without_quotes(const std::string& literal) {
  return literal.starts_with('\'') ? literal.substr(1, literal.size() - 2) : literal;
}

std::string_view collation_name(Collation collation) {
  switch (collation) {
    case Collation::binary: return "BINARY";
    case Collation::nocase: return "NOCASE";
    case Collation::rtrim: return "RTRIM";
    case Collation::decimal: return "DECIMAL";
    case Collation::of_type:
    case Collation::of_program: return "ddb_collation_of_program";  // SQLite refuses to compare by this name
  }
  return "BINARY";
}

std::string collate_clause(std::string_view name) { return name.empty() ? "" : " COLLATE " + quote_name(name); }

std::string collate_clause(const KeyColumn& part) {
  return part.type_order.empty() ? " COLLATE " + std::string{collation_name(part.collation)} : collate_clause(part.type_order);
}

std::optional<Collation> collation_named(std::string_view name) {
  for (const auto collation : {Collation::binary, Collation::nocase, Collation::rtrim, Collation::decimal})
    if (same_name(name, collation_name(collation))) return collation;
  return std::nullopt;
}

std::string declared_columns(const Table& table) {
  std::string list;
  for (const auto& column : table.columns) {
    if (!list.empty()) list += ", ";
    list += quote_name(column.name);
    if (const auto type = vtab_type(column); !type.empty()) list += " " + quote_name(type);  // which may have been in quotes
    if (column.collation == Collation::of_program) list += " COLLATE " + quote_name(program_collation(table, column));
    else if (column.collation != Collation::binary) list += " COLLATE " + std::string{collation_name(column.collation)};
  }
  return list;
}

/// Statistics of memory use cost every allocation a global lock. Before SQLite is first used, or never.
static void configure_once() {
  static std::once_flag once;
  std::call_once(once, [] {
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
    close_temporary_files_aside();
  });
}

PrivateDb::PrivateDb() {
  if (!is_guest) configure_once();
  const int rc = sqlite3_open_v2(":memory:", &db_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
  DDB_ASSERT(rc == SQLITE_OK);
  // SQLite 3.54 counts nested SELECTs, of which a statement may have 600, against this limit.
  sqlite3_limit(db_, SQLITE_LIMIT_EXPR_DEPTH, expression_depth_max + (sqlite3_libversion_number() >= 3'054'000 ? 600 : 0));
  sqlite3_limit(db_, SQLITE_LIMIT_COMPOUND_SELECT, compound_select_max);
  sqlite3_limit(db_, SQLITE_LIMIT_LIKE_PATTERN_LENGTH, like_pattern_bytes_max);
  turn_off(db_, 0);
  add_functions(db_);
}

PrivateDb::~PrivateDb() { sqlite3_close_v2(db_); }

Result<void> PrivateDb::run(std::string_view sql) { return run_with_library(db_, sql); }

}  // namespace ddb::sql
