// Work that a transaction block leaves for after its commit. Until then it follows the block's savepoints, renames and drops.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/savepoints.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::sql {

/// A statement that cannot run within a transaction, or another check of a new constraint. With neither, it has been cancelled.
struct PostponedWork {
  std::string ddl = {};
  std::string table = {};                     // of an ALTER TABLE: the present name, which `ddl` has too
  std::shared_ptr<const Schema> schema = {};  // of a PRAGMA that moves tables: the schema whose names `ddl` has
  std::optional<AddedConstraint> constraint = {};

  /// Returns the statement to run on this schema; empty: none. Errors: the tenant column of a group has been dropped.
  Result<std::string> statement_for(const Schema& now) const;
};

/// Returns an ALTER TABLE ... ADD with this name for its constraint.
std::string with_constraint_name(const std::string& ddl, std::string_view name);

class PostponedList {
 public:
  /// In the order in which it is to be done.
  const std::vector<PostponedWork>& all() const { return all_; }
  void add(PostponedWork work) { all_.push_back(std::move(work)); }
  /// Returns this name for a new foreign key of the table, with a number behind it if a stored or a postponed constraint has it.
  std::string free_key_name(const std::string& wanted, const Table& table, const Schema& schema) const;
  /// Adds an ALTER TABLE of this table, or the CREATE INDEX of one of its constraints. A foreign key without a name gets a free one.
  /// Errors: its name is taken.
  Result<void> add_statement(const ParsedStatement& s, const Table& table, const Schema& schema);
  void clear();

  /// True if a statement about this table waits.
  bool concerns(std::string_view table) const;
  /// True if an ADD PRIMARY KEY of this table waits.
  bool adds_key_to(std::string_view table) const;
  /// True if that key has this column.
  bool adds_key_with(std::string_view table, std::string_view column) const;
  /// The statement of the key with this name that waits; empty: none.
  std::string statement_of_key(const Table& table, std::string_view name) const;
  /// True if a SET DEFINITION of this table waits.
  bool redefines(std::string_view table) const;

  /// Call it after a definition has changed or dropped the table `was`. Work on a dropped table or column is cancelled.
  void follow(const Table& was, const Schema& now);
  /// Call it after an ALTER TABLE of this table. A primary key that waits gets the order of its columns' new types.
  void follow_types(const ParsedStatement& alter, std::string_view table);
  /// Applies DROP or RENAME CONSTRAINT to a key that waits. False: it is another change, or no such key waits.
  bool change_key(const AlterTable& wanted, const Schema& schema);
  /// Call it after RENAME CONSTRAINT of a constraint that is in the schema.
  void follow_constraint(const AlterTable& renaming, const Schema& schema);
  /// Call it after a successful SAVEPOINT, RELEASE or ROLLBACK TO.
  void change_savepoints(StatementKind kind, std::string_view name);

 private:
  struct Sizes {
    size_t all = 0;
    size_t replaced = 0;
  };

  void replace(size_t place, PostponedWork work);

  std::vector<PostponedWork> all_;
  std::vector<std::pair<size_t, PostponedWork>> replaced_;  // places in all_, and what was there
  Savepoints<Sizes> savepoints_;                            // all but those that are older than any work
};

}  // namespace ddb::sql
