// What INSERT, UPDATE and DELETE have besides the clauses of a Select.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pg/query/tree/select.hpp"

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
};

/// Returns the parts of a primary key or of an index, as this source has them.
std::vector<Value> key_values(const sql::Table& table, const std::vector<sql::KeyColumn>& key, const SourceId& source = {});
/// Returns a node of Op::stored, with the effects of its calls.
Value stored_expression(std::string sql, Kind kind = {});

}  // namespace ddb::pg::queries
