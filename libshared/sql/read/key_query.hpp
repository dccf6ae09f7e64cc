// Small queries that compute in advance which keys a running statement will look up. optimize/key_queries.hpp derives them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "sql/row/query.hpp"

namespace ddb::sql {

/// A column of the searched table, and what a key query's result is to it.
struct SearchedKey {
  enum class Role : uint8_t { equal, lower, upper };
  uint32_t column = 0;
  Role role = Role::equal;
  bool operator==(const SearchedKey&) const = default;
};

/// It has no effects, and its rows are only guesses (R7).
struct KeyQuery {
  uint64_t inner = 0;                  // the table that is searched; zero: a filter, which has a row if its input will be joined
  std::vector<SearchedKey> keys = {};  // one for each of its results
  uint64_t outer = 0;                  // it runs for each row of this table; zero: it runs once
  std::vector<uint32_t> inputs = {};   // the columns of `outer` that are its parameters
  bool is_costly = false;              // it repeats a subquery that may read tables
  Query query = {};
};

/// Keeps the key queries of a connection's statements, which are derived when a loop first asks for them. Not thread-safe.
class KeyQueries {
 public:
  using List = std::vector<std::shared_ptr<const KeyQuery>>;
  using Derive = std::function<List(sqlite3_stmt*)>;

  void derive_by(Derive derive) { derive_ = std::move(derive); }
  /// Of all statements that are running: SQLite does not tell a cursor which one it belongs to.
  List of_running(sqlite3* db);
  void forget() { derived_.clear(); }

 private:
  Derive derive_;
  std::map<sqlite3_stmt*, List> derived_;
};

}  // namespace ddb::sql
