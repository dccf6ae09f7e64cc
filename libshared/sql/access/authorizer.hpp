// Checks a role's privileges for a statement. SQLite's authorizer callback reports the tables and columns that it accesses (SE9).
//
// The statement is prepared, and not run, on a database without rows: there a view is a table, and a table has no triggers. So all that
// is touched there is what the statement says itself. What views and triggers do on its behalf is looked at apart, for they have their
// owner's rights.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sql/access/rights.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

struct Touch {
  Right right = Right::select;
  std::string object;
  std::string column;  // empty: none of its own

  auto operator<=>(const Touch&) const = default;
};

class PolicyReader;

/// A statement with the policies of row-level security in it: see policies.hpp.
struct Secured {
  std::string sql = {};
  std::string table = {};  // the first whose policies it has
  bool has_check = false;  // its last result column only checks the row, and is not for the client
};

/// Whether permits() has refused a statement only because row-level security applies.
bool lacks_policies(const SqlError& error);

/// Of one connection. Not thread-safe.
class Authorizer {
 public:
  /// `extend` adds what sessions have beside SQLite: functions, and tables that only they read; `extend_for` what one text needs. `temporary`: what has made the
  /// session's temporary objects, in that order: a trigger of theirs may read what the statement does not name.
  Authorizer(std::function<Result<void>(sqlite3*)> extend, std::function<void(sqlite3*, std::string_view)> extend_for,
             std::function<std::vector<std::string>()> temporary);
  ~Authorizer();
  Authorizer(const Authorizer&) = delete;
  Authorizer& operator=(const Authorizer&) = delete;

  /// Of these tables and views, the names of those that the statement uses, be it by a view.
  std::vector<std::string> used(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema,
                                const std::vector<uint64_t>& of);

  /// 42501: the role lacks a right, which is named. An error of SQLite's: the statement cannot be prepared, and nothing is known of it.
  /// `grants`: of the schema's database, and as of now. Of TRUNCATE name, only the triggers are judged.
  SqlResult<void> permits(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema, const Access& roles,
                          const std::shared_ptr<const Access>& grants, const Rights& rights);
  /// Right after permits() has found that the statement lacks_policies(). Errors: as with_policies().
  SqlResult<Secured> secured(const ParsedStatement& s, PolicyReader& reader);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
