#include "pg/routine/partition_locator.hpp"

#include <fmt/format.h>

#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/types.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::pg::routines {

PartitionLocator::PartitionLocator(const sql::Schema& schema, const sql::Table& root) : width_{root.columns.size()} {
  const std::vector<std::string> read = partition_key_columns(root);
  std::string columns;
  for (const sql::Column& column : root.columns) {
    if (!is_named(read, column.name)) continue;
    places_.push_back(root.position(column.id));
    const char* const form = is_decimal_column(column)                        ? "CAST(?{} AS TEXT) COLLATE decimal AS {}"
                             : declared_type(column.type).oid == oid::numeric ? "CAST(?{} AS NUMERIC) AS {}"
                                                                              : "?{} AS {}";
    append(columns, fmt::format(fmt::runtime(form), places_.size(), sql::quote_name(column.name)));
  }
  text_ = fmt::format("SELECT coalesce({}, 0) FROM (SELECT {})", partition_id_sql(schema, root.name), columns);
}

std::vector<codec::Value> PartitionLocator::key_of(std::span<const codec::Value> row) const {
  if (row.size() != width_) define::stop("55006", "a partitioned table was altered before its triggers had run");
  std::vector<codec::Value> out;
  for (const size_t place : places_) out.push_back(row[place]);
  return out;
}

uint64_t PartitionLocator::partition_of(std::span<const codec::Value> row) {
  std::vector<codec::Value> key = key_of(row);
  if (key == last_key_) return last_partition_;
  if (!query_) query_ = define::must(sql::Query::prepare(db_.emplace().get(), text_));
  const sql::ResetGuard guard{query_};
  for (int position = 0; const codec::Value& value : key) query_.bind(++position, codec::to_view(value));
  define::must(query_.next());
  last_partition_ = static_cast<uint64_t>(query_.integer(0));
  last_key_ = std::move(key);
  return last_partition_;
}

bool PartitionLocator::are_apart(std::span<const codec::Value> a, std::span<const codec::Value> b) {
  if (key_of(a) == key_of(b)) return false;
  const uint64_t first = partition_of(a);
  return first != partition_of(b);
}

}  // namespace ddb::pg::routines
