// The databases that clients name when they connect, and CREATE and DROP DATABASE. Who serves them keeps them apart (sql/catalog/databases.hpp).
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "pg/catalog/advisory_locks.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/session.hpp"

namespace ddb::keeper {
struct MeasuredSpace;
}

namespace ddb::pg {

using OpenSession = std::function<Result<std::unique_ptr<sql::Session>>(sql::SessionOptions)>;
using SchemaNow = std::function<std::shared_ptr<const sql::Schema>()>;

/// What a client works in. It stays open as long as any of these lives.
struct Connected {
  OpenSession open_session;  // nullptr: it is the main database, and the rest is, too
  SchemaNow schema = {};
  LockContext locks = {};
  bool is_new = false;  // the name was never heard of, and means the main database from now on
};

/// Calls may suspend the caller. Errors: as sql::Databases.
struct DatabaseRoom {
  std::function<Result<Connected>(const std::string& name, sql::UnknownName unknown)>
      connect;  // nullptr: there is one database, under every name, and no other call
  std::function<Result<void>(const std::string& name)> create = {};
  std::function<Result<void>(const std::string& name)> drop = {};
  std::function<Result<std::vector<std::string>>()> names = {};
  std::function<Result<std::shared_ptr<const keeper::MeasuredSpace>>(const std::string& name)> space = {};  // as Gateway's
  /// Creates a database as a copy. An error of `check_cancel`, which is called often, ends that.
  std::function<Result<void>(const std::string& from, const std::string& to, const std::function<Result<void>()>& check_cancel)>
      copy = {};
  std::function<Result<bool>(const std::string& name)> has = {};  // whether `names` would list it
};

/// An error of those calls, with PostgreSQL's SQLSTATE.
inline sql::SqlError database_error(Error error) {
  const char* state = "58000";
  switch (error.code) {
    case Code::exists: state = "42P04"; break;
    case Code::not_found: state = "3D000"; break;
    case Code::refused: state = "0A000"; break;
    case Code::try_again: state = "55006"; break;
    default: return sql::to_sql_error(std::move(error));
  }
  return {std::move(error), state, {}};
}

}  // namespace ddb::pg
