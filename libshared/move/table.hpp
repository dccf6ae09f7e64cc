// The tables that move, their rows, and both as SQL and as lines of COPY.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::move {

/// A value in PostgreSQL's text form; nullopt is NULL.
using Value = std::optional<std::string>;
using Row = std::vector<Value>;

struct Column {
  std::string name{};
  std::string type{};  // as SQL
  uint32_t type_oid = 0;
  uint32_t base_oid = 0;  // of the built-in type below any domains; that of text if there is none
};

/// A relation in which PostgreSQL stores rows: a partition, or a table that has none.
struct Leaf {
  uint32_t oid = 0;
  std::string name{};  // as SQL, with its schema
};

/// What a move does with a table. Stored in ddb_move.selection: never renumber.
enum class Handling {
  followed = 0,
  at_finish = 1,     // finish copies its rows (MV9)
  without_rows = 2,  // it stays empty in ddb
  excluded = 3,      // ddb does not get it; this may also be a view
};
/// The relations that are not followed, by their names as SQL. Partitions go with their table.
using Selection = std::map<std::string, Handling>;

/// A table with all its partitions.
struct Table {
  std::string name{};                    // as SQL, with its schema
  std::string feed_name{};               // as ddb-changes prints it
  std::vector<Column> columns{};         // those of the key first; without generated ones
  size_t key_size = 0;                   // zero: there is no key, and rows may be equal
  std::vector<std::string> generated{};  // names of the columns that each side computes
  std::vector<Leaf> leaves{};
  Handling handling = Handling::followed;

  bool has_partitions() const { return !leaves.empty() && leaves.front().name != name; }
  /// How many leading columns identify a row.
  size_t identity_size() const { return key_size > 0 ? key_size : columns.size(); }
  std::optional<size_t> position(std::string_view column) const;
  /// The names of `columns` as SQL, with commas.
  std::string column_list() const;
};

using sql::quote_name;
using sql::quote_text;

/// The first 100 bytes, for a message.
std::string shortened(std::string_view text);
/// A row in COPY's text format, with its newline.
std::string copy_line(const Row& row);

}  // namespace ddb::move
