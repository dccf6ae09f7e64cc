#include "sql/schema_text/partition_tree.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

/// Sorted by depth.
static std::vector<Partition> partitions_where(const Schema& schema, std::string_view root,
                                               const std::function<bool(const PartitionDescriptor&)>& is_wanted) {
  std::vector<Partition> out;
  for (const auto& [id, view] : schema.views) {
    const auto* const one = view.kind() == ObjectKind::partition ? object_as<PartitionDescriptor>(view) : nullptr;
    if (one != nullptr && same_name(one->root, root) && is_wanted(*one)) out.push_back({*one, id, view.name});
  }
  std::ranges::stable_sort(out, {}, &Partition::depth);
  return out;
}

std::optional<Partition> Partition::of(const View& view) {
  const auto* const stored = object_as<PartitionDescriptor>(view);
  return stored == nullptr ? std::nullopt : std::optional{Partition{*stored, view.id, view.name}};
}

std::optional<Partition> Partition::find(const Schema& schema, std::string_view name) {
  const View* const view = schema.find_view(name);
  return view == nullptr ? std::nullopt : of(*view);
}

std::vector<size_t> Partition::positions_in(const Table& table) const {
  std::vector<size_t> out;
  const auto add = [&](size_t position) {
    if (columns.empty() || std::ranges::count(out, position) == 0) out.push_back(position);
  };
  for (const std::string& own : columns)
    if (const Column* const column = table.find_column(own)) add(table.position(column->id));
  for (size_t position = 0; position < table.columns.size(); ++position) add(position);
  return out;
}

std::vector<Partition> partitions_of(const Schema& schema, std::string_view relation) {
  const auto top = Partition::find(schema, relation);
  return partitions_where(schema, top ? top->root : relation, [&](const PartitionDescriptor& one) {
    return !top || (one.depth > top->depth && is_within(one.condition, top->condition));
  });
}

std::vector<Partition> children_of(const Schema& schema, std::string_view relation) {
  std::vector<Partition> out = partitions_of(schema, relation);
  while (!out.empty() && out.back().depth > out.front().depth) out.pop_back();
  return out;
}

std::vector<Partition> ancestors_of(const Schema& schema, const Partition& partition) {
  if (partition.depth <= 1) return {};
  std::vector<Partition> out = partitions_where(schema, partition.root, [&](const PartitionDescriptor& one) {
    return one.depth < partition.depth && is_within(partition.condition, one.condition);
  });
  std::ranges::reverse(out);
  return out;
}

std::string parent_of(const Schema& schema, const Partition& partition) {
  const std::vector<Partition> above = ancestors_of(schema, partition);
  return above.empty() ? partition.root : above.front().name;
}

std::string root_of(const Schema& schema, std::string_view relation) {
  const auto partition = Partition::find(schema, relation);
  return partition ? partition->root : std::string{relation};
}

std::vector<const Trigger*> triggers_on(const Schema& schema, std::string_view relation) {
  std::vector<const Trigger*> out;
  for (const auto& [id, trigger] : schema.triggers)
    if (same_name(descriptor_of(trigger).relation, relation)) out.push_back(&trigger);
  return out;
}

std::vector<std::string> partition_key_columns(const Table& root) {
  std::vector<std::string> out = descriptor_of(root).partition_key.value_or(PartitionColumns{}).columns;
  for (const auto& check : descriptor_of(root).checks)
    if (check.partition && check.partition->key) std::ranges::copy(check.partition->key->columns, std::back_inserter(out));
  return out;
}

std::string partition_id_sql(const Schema& schema, std::string_view relation) {
  const std::vector<Partition> all = partitions_of(schema, relation);
  std::string cases;
  for (const Partition& one : all | std::views::reverse)
    cases += fmt::format(" WHEN {} THEN {}", one.condition, static_cast<int64_t>(one.id));
  return cases.empty() ? "NULL" : fmt::format("CASE{} END", cases);
}

}  // namespace ddb::sql
