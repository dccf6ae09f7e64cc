#include "sql/constraint/parent_keys.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/cause.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

const char* type_of(Affinity affinity) {
  switch (affinity) {
    case Affinity::text: return "TEXT";
    case Affinity::numeric: return "NUMERIC";
    case Affinity::integer: return "INT";
    case Affinity::real: return "REAL";
    case Affinity::blob: break;
  }
  return "BLOB";
}

/// The parent's columns by which its rows, or their entries in a unique index, are found.
std::pair<Bytes, std::vector<KeyColumn>> path_to(const ForeignKey& key) {
  const Table& parent = *key.parent;
  const auto is_it = [&](const std::vector<KeyColumn>& columns) {
    return columns.size() == key.parent_columns.size() && std::ranges::all_of(columns, [&](const KeyColumn& part) {
             return std::ranges::find(key.parent_columns, parent.position(part.column)) != key.parent_columns.end();
           });
  };
  if (is_it(parent.key_columns())) return {row_prefix(parent), parent.key_columns()};
  const auto index = std::ranges::find_if(parent.indexes, [&](const Index& one) {
    return one.unique && !one.has_expressions() && one.state == IndexState::public_ && is_it(one.columns);
  });
  return index == parent.indexes.end() ? std::pair{Bytes{}, std::vector<KeyColumn>{}}
                                       : std::pair{index_prefix(parent, *index), index->columns};
}

}  // namespace

bool ParentKeys::can_look(const ForeignKey& key) { return !path_to(key).second.empty(); }

Result<std::unique_ptr<ParentKeys>> ParentKeys::open(const ForeignKey& key) {
  std::unique_ptr<ParentKeys> keys{new ParentKeys{key}};
  std::tie(keys->prefix_, keys->parts_) = path_to(key);
  if (keys->parts_.empty())
    return std::unexpected(Error{SqlState::general_error,
                                 "foreign key mismatch - \"" + key.child->name + "\" referencing \"" + key.parent_name + "\"",
                                 "the columns that it refers to need a PRIMARY KEY or a UNIQUE index of their own"}
                               .with(Cause::no_parent_key));
  bool converts = false;
  Table& columns = keys->columns_;
  columns.name = "key";
  for (const KeyColumn& part : keys->parts_) {
    const size_t parent = key.parent->position(part.column);
    const auto at = std::ranges::find(key.parent_columns, parent) - key.parent_columns.begin();
    keys->children_.push_back(key.child_columns[static_cast<size_t>(at)]);
    const Affinity affinity = key.parent->columns[parent].affinity;
    converts |= affinity != key.child->columns[keys->children_.back()].affinity;
    Column column;
    column.id = static_cast<uint32_t>(columns.columns.size() + 1);
    column.name = "c" + std::to_string(column.id);
    columns.sql += (columns.sql.empty() ? "CREATE TABLE key(" : ", ") + column.name + " " + type_of(affinity);
    columns.columns.push_back(std::move(column));
  }
  columns.sql += ")";
  if (!converts) return keys;
  auto real = RealTable::open(columns, RealTable::Checks::off);
  if (!real) return std::unexpected(real.error());
  keys->real_ = *std::move(real);
  return keys;
}

Result<std::optional<Bytes>> ParentKeys::key_of(const RowView& child) {
  std::vector<ValueView> values;
  for (const size_t column : children_) {
    values.push_back(column_value(*key_.child, child, key_.child->columns[column].id));
    if (codec::is_null(values.back())) return std::nullopt;
  }
  std::vector<Value> converted;
  if (real_ != nullptr) {
    auto settled = real_->settle(values);
    if (!settled) return std::unexpected(settled.error());
    converted = *std::move(settled);
    std::ranges::transform(converted, values.begin(), [](const Value& value) { return codec::to_view(value); });
  }
  Bytes bytes = prefix_;
  append_parts(bytes, parts_, values);
  return codec::check_key_length(bytes, "key") ? std::optional{std::move(bytes)} : std::optional<Bytes>{Bytes{}};
}

std::string ParentKeys::lacks(const RowView& child) const {
  std::string wanted;
  for (size_t i = 0; i < parts_.size(); ++i) {
    const ValueView value = column_value(*key_.child, child, key_.child->columns[children_[i]].id);
    wanted += (wanted.empty() ? "" : " and ") + key_.parent->column(parts_[i].column)->name + " " + shown(codec::to_owned(value));
  }
  return key_.parent->name + " has no row with " + wanted;
}

}  // namespace ddb::sql
