// Checks a role's privileges for a statement. SQLite's authorizer callback reports the tables and columns that it accesses (SE9).
//
// The statement is prepared, but not run, on an empty database in which views are tables and tables have no triggers. So only its
// own accesses are reported. Views and triggers are checked separately, with their owners' rights.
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
  std::string column;  // empty: no particular column

  auto operator<=>(const Touch&) const = default;
};

class PolicyReader;
struct ViewPath;
struct ViewPaths;

/// A statement with the policies of row-level security in it: see policies.hpp.
struct Secured {
  std::shared_ptr<const ParsedStatement> statement = {};
  std::string table = {};  // the first whose policies it has, or else a view with security_barrier
  bool has_check = false;  // its last result column only checks the row, and is not for the client
};

/// Whether it has security_barrier. It may be nullptr.
bool is_barrier_view(const View* view);

/// Whether permits() has refused a statement only because row-level security or a security barrier applies.
bool lacks_policies(const SqlError& error);

/// Belongs to one connection. Not thread-safe.
class Authorizer {
 public:
  /// `extend` registers the session's additional functions and tables, and `extend_for` those that one statement needs.
  /// `temporary` returns the definitions of the session's temporary objects in order of creation: their triggers may read tables
  /// that the statement does not name.
  Authorizer(std::function<Result<void>(sqlite3*)> extend, std::function<void(sqlite3*, std::string_view)> extend_for,
             std::function<std::vector<std::string>()> temporary);
  ~Authorizer();
  Authorizer(const Authorizer&) = delete;
  Authorizer& operator=(const Authorizer&) = delete;

  /// Returns the names of the tables and views in `of` that the statement uses, directly or through a view.
  std::vector<std::string> used(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema,
                                const std::vector<uint64_t>& of, const ViewPaths* paths = nullptr);

  /// `grants` are the current ones of the schema's database. For TRUNCATE, only the triggers are checked, and for a superuser only
  /// the views. Errors: 42501, naming the missing right; SQLite's error if the statement cannot be prepared, and so was not checked.
  SqlResult<void> permits(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema, const Access& roles,
                          const std::shared_ptr<const Access>& grants, const Rights& rights, const ViewPaths* paths = nullptr);
  /// Right after permits() has found that the statement lacks_policies(). Errors: as with_policies().
  SqlResult<Secured> secured(const ParsedStatement& s, PolicyReader& reader);

  /// The rights of the roles that have turned checks off. nullptr: the checks are on.
  struct Waiving {
    const Rights* foreign_keys = nullptr;
    const Rights* triggers = nullptr;
  };
  /// SE17. Errors: 42501 if the change, or one that it causes, would skip a check of a table that the waiving role does not own;
  /// SQLite's error if it cannot be prepared.
  SqlResult<void> permits_waivers(const ParsedStatement& s, const std::shared_ptr<const Schema>& schema, const Waiving& by);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
