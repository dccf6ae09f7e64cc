#include "pg/query/tree/null_keys.hpp"

#include "pg/query/tree/build.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg::queries {

Value with_equal_nulls(Value key) {
  Value out = called("ifnull", key, key.type(), {key.type() == oid::bytea ? integer_constant(0) : blob_constant("")});
  return key.kind.exact ? collated(std::move(out), "decimal") : out;
}

Value with_equal_nulls(const sql::Column& column) {
  Value key = column_value("", column.name, kind_of(column.type, true));
  if (column.not_null) return key;
  key = with_equal_nulls(std::move(key));
  if (column.collation != sql::Collation::binary) return collated(std::move(key), sql::collation_name(column.collation));
  return checked_type(column.type) == oid::citext ? collated(std::move(key), "nocase") : key;
}

}  // namespace ddb::pg::queries
