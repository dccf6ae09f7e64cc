// What INSERT, UPDATE and DELETE have besides the clauses of a Select.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pg/query/tree/select.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::pg::queries {

/// column = value, or (columns) = (query) as a node of Op::scalar.
struct Assignment {
  std::vector<std::string> columns;
  Value value;
};

/// ON CONFLICT.
struct Upsert {
  std::vector<Value> keys = {};  // of the index; none: any
  std::optional<Value> index_where = {};
  std::vector<Assignment> assignments = {};  // none: DO NOTHING
  std::optional<Value> where = {};
};

/// The source that has the row which an upsert could not insert.
constexpr const char* excluded_source = "excluded";

struct Change {
  enum class Verb : uint8_t { insert, update, erase };
  enum class Policy : uint8_t { none, abort, fail, ignore, replace, rollback };  // SQLite's INSERT OR IGNORE and its like

  Verb verb = Verb::insert;
  Policy policy = Policy::none;
  SourceId target = {};                          // the stored name, for RETURNING knows no alias
  std::shared_ptr<const sql::Table> table = {};  // valid while the statement is translated; a view with triggers has a stand-in
  std::vector<std::string> columns = {};         // of an INSERT
  bool lists_columns = true;
  std::shared_ptr<const Select> rows = {};  // nullptr: DEFAULT VALUES
  std::vector<Assignment> assignments = {};
  std::optional<Upsert> upsert = {};
  std::string view_path = {};       // the mark of a sql::ViewPath, if the client has named a view of the table
  std::optional<Value> check = {};  // fails for a new row that a CHECK OPTION refuses; it is printed as the last result
  bool checks_policies = false;     // a visible row that a policy keeps from the change is an error, as in MERGE
};

/// What a bound MERGE has besides its query. See MergePlan of steps.hpp.
struct Merge {
  Change target;
  /// Their values are DEFAULTs, columns of the table, and parameters that are numbered as in MergePlan::Step.
  std::vector<Change> actions = {};
  std::vector<Value> keys = {};  // the columns that find one row
  Value seen = {};               // packs the columns of the table that the query reads
};

/// Returns the parts of a primary key, as this source has them.
std::vector<Value> key_values(const sql::Table& table, const std::vector<sql::KeyColumn>& key, const SourceId& source = {});
/// Returns the columns and expressions of an index.
std::vector<Value> key_values(const sql::Table& table, const sql::Index& index);
/// Returns a node of Op::stored, with the effects of its calls.
Value stored_expression(sql::StatementPtr expression, Kind kind = {});

}  // namespace ddb::pg::queries
