// A real FTS5 table like ours, on a private connection, with one row at most. It words errors (FT5), and makes highlight() and snippet().
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

/// One MATCH.
struct TextSearch {
  int column = -1;  // that stands before it; -1: the table
  std::string text;

  bool operator==(const TextSearch&) const = default;
};

/// Errors: failed, in SQLite's words. Not thread-safe.
class ScratchTable {
 public:
  /// It has its own content and all detail (FT6), whatever the definition says.
  static Result<std::unique_ptr<ScratchTable>> open(const TextDefinition& definition);

  Result<void> check_query(const std::string& text);
  /// Of INSERT INTO t(t, rank) VALUES (command, value).
  Result<void> check_command(const ValueView& command, const ValueView& value);
  /// The arguments of a rank function, such as bm25(10.0, 5).
  Result<std::vector<double>> weights_of(const std::string& rank);

  /// From now on it has this row.
  Result<void> hold(std::span<const ValueView> values);
  /// function(table, arguments...) of that row, as found by these searches. If they do not find it, nothing is marked.
  Result<Value> call(std::string_view function, std::span<const ValueView> arguments, std::span<const TextSearch> searches);

 private:
  explicit ScratchTable(TextDefinition definition) : definition_{std::move(definition)}, name_{quote_name(definition_.name)} {}
  /// Its first value; nullopt: it gives no row.
  Result<std::optional<Value>> ask(const std::string& sql, std::span<const ValueView> values);

  const TextDefinition definition_;
  const std::string name_;  // quoted
  PrivateDb db_;
  std::map<std::string, Query> prepared_;
};

}  // namespace ddb::sql
