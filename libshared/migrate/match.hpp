// Matches the objects of the migrated schema to those of the old one, so that surviving objects keep their ids.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/result.hpp"
#include "migrate/trace.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migrate {

struct Matched {
  sql::Schema schema;
  /// What the columns are made of, by table and column, of tables that go on.
  std::map<uint64_t, std::map<uint32_t, Cell>> cells;
};

/// bad_data: rows of one table in two, or a row key that is not there before.
Result<Matched> match(const sql::Schema& before, const Trace& trace);

/// An expression with its columns by their ids; other words as they are.
std::string by_ids(const sql::Table& table, std::string_view expression);

/// Rows are found by it: columns, by id, with collation and order.
bool same_key(const std::vector<sql::KeyColumn>& a, const sql::Table& of_a, const std::vector<sql::KeyColumn>& b,
              const sql::Table& of_b);
/// As values are kept.
bool keeps_values(const sql::Table& before, const sql::Column& was, const sql::Column& is);

}  // namespace ddb::migrate
