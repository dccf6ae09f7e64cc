// What an index or a primary key says to PostgreSQL's clients alone: how its entries are arranged, and columns that only lie beside its
// own. SQLite has no words for it: it stands in a comment where the columns end, which SQLite and earlier gateways read over.
//
//   CREATE INDEX i ON t(a, b /* declared: USING gin (jsonb_path_ops, NULLS) INCLUDE ("c"), WITH ('fastupdate=off') */)
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ddb::sql {

struct IndexWords {
  struct Column {
    std::string operator_class = {};  // as declared; empty: the type's own
    bool nulls_otherwise = false;     // first where the column ascends, last where it descends
    std::string collation = {};       // the order that its COLLATE names (pg/type/collation.hpp); empty: it has none

    bool operator==(const Column&) const = default;
  };
  std::string method = {};           // in lower case; empty: btree
  std::vector<Column> columns = {};  // may be fewer than the index has
  std::vector<std::string> included = {};
  std::vector<std::string> options = {};  // of PostgreSQL's storage: name=value

  /// The comment with a space before it; empty: nothing is said.
  std::string encode() const;
  /// Of SQL that has the comment; empty if it has none.
  static IndexWords decode(std::string_view sql);
  bool operator==(const IndexWords&) const = default;
};

/// The operator class of a gin index that declares none, on a column of this declared type; empty: the name does not tell.
std::string_view implied_gin_class(std::string_view type);

/// Of CREATE INDEX or CREATE TABLE. An empty `to`: the column is dropped.
std::string with_included_column_renamed(std::string create, std::string_view from, const std::string& to);

}  // namespace ddb::sql
