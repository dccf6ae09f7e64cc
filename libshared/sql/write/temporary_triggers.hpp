// Temporary triggers that are on a stored table or view, or that change one. SQLite cannot keep these, because they run on stages.
//
// Their definitions are rows of a table in the session's connection, so they commit and roll back like other temporary objects. Planner and
// stages see them as triggers of the schema, under names that begin with a dollar sign.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/replacements.hpp"

struct sqlite3;

namespace ddb::sql {

/// Not thread-safe.
class TemporaryTriggers {
 public:
  /// Has the rows of sqlite_temp_schema as users are to see them; see schema_query().
  static constexpr std::string_view schema_table = "$temp_schema";

  explicit TemporaryTriggers(sqlite3* db) : db_{db} {}

  /// Whether new ones can be made. Nothing checks the rights that their statements need.
  void allow(bool allowed) { allowed_ = allowed; }
  bool has(std::string_view name) const;
  /// A change of one of the connection's temporary tables may change stored ones.
  static bool lead_to_stored_tables(sqlite3* db);
  /// Gives the CREATE TEMP TRIGGER of each on the session's connection, or fails if there never was one.
  static std::string definitions_query();
  /// What to run for a definition of a temporary object. nullopt: the statement itself. Errors: failed, in SQLite's words.
  Result<std::optional<std::string>> translate(const ParsedStatement& ddl, const Schema& schema) const;
  /// After a definition: whether fit() is due.
  bool has_changed(const Schema& schema) const;

  /// Reads the definitions, and drops what stages have made of them. Between statements.
  Result<void> fit(const std::shared_ptr<const Schema>& schema);
  /// Returns the schema of the last fit() with these triggers, and any other schema as it is.
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the result is valid as long as the argument is
  const Schema& over(const Schema& schema) const { return &schema == base_.get() ? *with_triggers_ : schema; }
  bool any() const { return base_ != nullptr; }
  /// The temporary tables and views that have some.
  const std::vector<std::string>& temporary_hosts() const { return temporary_hosts_; }

  /// While there are any, sqlite_temp_schema becomes `schema_table`.
  void replace_names(const ParsedStatement& s, Replacements& changes) const;
  std::string schema_query() const;

 private:
  struct Definition {
    std::string name;
    uint64_t host = 0;  // id of its table or view; zero: a temporary one
    std::string host_name;
    std::string sql;  // as sqlite_temp_schema shows it

    bool operator==(const Definition&) const = default;
  };

  /// Those whose table or view exists.
  std::vector<Definition> read(const Schema& schema) const;
  Result<std::optional<std::string>> create(const ParsedStatement& s, const Schema& schema) const;
  /// The CREATE statement of a temporary table or view; empty: there is none.
  std::string temporary_sql(std::string_view name) const;

  sqlite3* db_;
  bool allowed_ = false;
  std::vector<Definition> fitted_;
  std::shared_ptr<const Schema> base_;  // nullptr: there are none
  std::shared_ptr<const Schema> with_triggers_;
  std::vector<std::string> temporary_hosts_;
};

}  // namespace ddb::sql
