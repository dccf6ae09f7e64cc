// What the functions of a connection do, as far as a rewrite must know: SQLite's own list tells.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "sql/parse/syntax_tree.hpp"

struct sqlite3;

namespace ddb::sql::optimize {

/// Most harmless first.
enum class FunctionKind : uint8_t {
  deterministic,
  stable,     // the same throughout a statement
  aggregate,  // or a window function
  other,      // it may have effects, or another result at each call
};

/// Borrows the connection. Not thread-safe.
class FunctionKinds {
 public:
  explicit FunctionKinds(sqlite3* db) : db_{db} {}
  sqlite3* db() const { return db_; }
  /// Shares the answers with the other connections of this thread that call it: SQLite takes milliseconds to list its functions.
  /// All of these must have the same functions, and their clients no way to add any.
  void share() { is_shared_ = true; }

  /// `call`: the token that names the function of a call or a table_call.
  FunctionKind of_call(const ParsedStatement& s, size_t call);
  /// The least harmless of all that the span calls.
  FunctionKind of_span(const ParsedStatement& s, TokenSpan span);
  /// Of what the node itself calls; deterministic if that is nothing.
  FunctionKind of_node(const ParsedStatement& s, const SyntaxNode& node);

 private:
  using Call = std::pair<std::string, int64_t>;  // the name in lower case, and the number of arguments

  FunctionKind look_up(const Call& call) const;

  sqlite3* db_;
  bool is_shared_ = false;
  std::map<Call, FunctionKind> known_;
};

}  // namespace ddb::sql::optimize
