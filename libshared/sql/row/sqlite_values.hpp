// Values between SQLite's C interface and ours.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "codec/value.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sqlite_error.hpp"

struct sqlite3;
struct sqlite3_context;
struct sqlite3_stmt;
struct sqlite3_value;

namespace ddb::sql {

/// Borrowed: until SQLite converts or frees the value.
codec::ValueView view_of(sqlite3_value* value);
/// Column of the current row; borrowed until the statement moves.
codec::ValueView column_of(sqlite3_stmt* stmt, int column);
/// SQLite copies the bytes.
void set_result(sqlite3_context* context, const codec::ValueView& value);

/// As errors name it: 5, 'text', x'00'.
std::string shown(const codec::Value& value);
/// Of what shown() has returned: 5, text, x'00'.
std::string shown_without_quotes(const std::string& literal);

/// "a INTEGER, b TEXT COLLATE NOCASE": columns for sqlite3_declare_vtab, with the table's affinities and collations.
std::string declared_columns(const Table& table);
std::string_view collation_name(Collation collation);
inline std::string_view collation_name(const KeyColumn& part) {
  return part.type_order.empty() ? collation_name(part.collation) : part.type_order;
}
/// Whether the part of a key finds exactly the values that are equal under this collation.
inline bool finds_equal(const KeyColumn& part, std::string_view collation) {
  return same_name(collation, collation_name(part)) || (part.equality() == Collation::binary && same_name(collation, "BINARY"));
}
/// ` COLLATE "name"`; empty for an empty name.
std::string collate_clause(std::string_view name);
/// The same for the collation of a key's part.
std::string collate_clause(const KeyColumn& part);
/// nullopt: none that keys can sort by.
std::optional<Collation> collation_named(std::string_view name);

/// Owns a connection to a private in-memory database.
/// Limits let its statements fit a gateway's stacks (gateway/gateway.cpp).
class PrivateDb {
 public:
  static constexpr int expression_depth_max = 200;
  static constexpr int compound_select_max = 500;
  static constexpr int like_pattern_bytes_max = 1000;  // SQLite matches by recursion

  PrivateDb();
  ~PrivateDb();
  PrivateDb(const PrivateDb&) = delete;
  PrivateDb& operator=(const PrivateDb&) = delete;
  sqlite3* get() const { return db_; }
  /// Runs statements that return no rows.
  Result<void> run(std::string_view sql);

 private:
  sqlite3* db_ = nullptr;
};

}  // namespace ddb::sql
