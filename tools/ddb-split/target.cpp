#include "target.hpp"

#include <algorithm>

#include "codec/group_key.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/rows.hpp"

namespace ddb::split {

namespace {

sql::Table keyed_by_index(const sql::Table& table, const sql::Index& index) {
  sql::Table keyed = table;
  keyed.name += "." + index.name;
  keyed.rows = index.id;
  keyed.clustering = sql::Clustering::without_rowid;
  keyed.primary_key = index.columns;
  if (sql::is_in_group(table, index)) keyed.group->key.clear();
  else keyed.group.reset();
  for (sql::KeyColumn& key : keyed.primary_key) {
    if (key.column != sql::expression_column) continue;
    sql::Column& untyped = keyed.columns.emplace_back();
    key.column = untyped.id = keyed.next_column_id++;
    untyped.name = key.expression;
  }
  return keyed;
}

}  // namespace

Result<Target> Target::find(Session& session, const std::string& name) {
  const auto whole = session.table(name);
  if (whole) return Target{**whole};
  // Both names may contain dots.
  for (size_t dot = name.find('.'); dot != name.npos; dot = name.find('.', dot + 1)) {
    const auto table = session.table(name.substr(0, dot));
    if (!table) continue;
    const std::string wanted = name.substr(dot + 1);
    const auto index = std::ranges::find_if((*table)->indexes, [&](const auto& one) { return sql::same_name(one.name, wanted); });
    if (index == (*table)->indexes.end()) return fail(Code::not_found, "table " + (*table)->name + " has no index " + wanted);
    if (index->tokens != sql::Tokens::none || !index->has_entries() ||
        (sql::is_in_group(**table, *index) && (*table)->group->tenant == 0))
      return fail(Code::refused, "index " + wanted + " is not sorted by its columns", "leave it to ddb-split auto");
    return Target{keyed_by_index(**table, *index)};
  }
  return std::unexpected(whole.error());
}

Bytes Target::prefix() const { return codec::stored_bound(sql::row_prefix(keyed_)); }

}  // namespace ddb::split
