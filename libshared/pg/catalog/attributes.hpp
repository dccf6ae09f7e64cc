// Columns as the catalogs see them, of tables, views and the catalogs themselves.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/types.hpp"
#include "sql/catalog/sequence.hpp"
#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::pg {

struct Attribute {
  int64_t relation = 0;
  std::string_view relation_name;
  std::string name;
  DeclaredType type;     // text where there is none
  int64_t position = 0;  // from 1
  bool not_null = false;
  std::string default_sql = {};
  std::string generated = {};  // what it is computed from, or empty
  bool of_view = false;
  sql::Identity identity = sql::Identity::none;
};

/// It says so, or is in a key that takes no NULL.
bool is_not_null(const sql::Table& table, const sql::Column& column);

/// Of tables and views; sequences have none. `db`: a connection that knows the schema.
std::vector<Attribute> attributes_in(const sql::Schema& schema, sqlite3* db);
std::vector<Attribute> system_attributes();
/// Of composite types.
std::vector<Attribute> type_attributes(const sql::Schema& schema);

}  // namespace ddb::pg
