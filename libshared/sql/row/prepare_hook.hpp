// Lets a connection declare a table when SQL first names it, so that its memory does not grow with the schema.
//
// The hook runs before SQLite sees the text. Waiting for "no such table" would not do: a built-in table of the same name would answer,
// and SQLite resolves the body of a trigger when it prepares a statement again by itself.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.hpp"

struct sqlite3;

namespace ddb::sql {

struct ParsedStatement;

/// While it exists, it sees all SQL of Query::prepare() and run_with_library() on its connection, which has no other hook.
class PrepareHook {
 public:
  /// An error must be the connection's last one, and fails the caller. `parsed`: the same statement; nullptr: only its text is known.
  using Body = std::function<Result<void>(std::string_view sql, const ParsedStatement* parsed)>;

  PrepareHook(sqlite3* db, Body body);
  ~PrepareHook();
  PrepareHook(const PrepareHook&) = delete;
  PrepareHook& operator=(const PrepareHook&) = delete;

  /// Calls the connection's hook, if it has one. With an empty `sql`, that only does its pending work. Any thread.
  static Result<void> run(sqlite3* db, std::string_view sql, const ParsedStatement* parsed = nullptr);
  /// Calls `work`, whose SQL the hook does not see. The body itself runs in this way.
  Result<void> bypass(const std::function<Result<void>()>& work);

 private:
  sqlite3* const db_;
  const Body body_;
  bool is_bypassed_ = false;
};

}  // namespace ddb::sql
