#include "sql/schema_text/row_security.hpp"

#include <algorithm>

#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

std::vector<Policy> policies_of(const Schema& schema, std::string_view table) {
  std::vector<Policy> out;
  for (const Policy* const policy : schema.policies_on(table))
    if (!policy->is_switch()) out.push_back(*policy);
  return out;
}

bool has_same_triggers_and_policies(const Schema& a, const Schema& b, std::string_view table) {
  const auto same = [](const auto* one, const auto* other) { return *one == *other; };
  return std::ranges::equal(a.triggers_and_rules_of(table), b.triggers_and_rules_of(table), same) &&
         std::ranges::equal(a.policies_on(table), b.policies_on(table), same);
}

RowSecurity RowSecurity::of(const Schema& schema, std::string_view table) {
  const std::vector<const Policy*> all = schema.policies_on(table);
  return {.enabled = std::ranges::contains(all, Policy::Kind::enabled, &Policy::kind),
          .forced = std::ranges::contains(all, Policy::Kind::forced, &Policy::kind)};
}

std::optional<Table> secured_partition(const Schema& schema, const View* view) {
  const auto* const partition = view != nullptr ? object_as<PartitionDescriptor>(*view) : nullptr;
  const Table* const root = partition != nullptr ? schema.find_table(partition->root) : nullptr;
  if (root == nullptr || !RowSecurity::of(schema, view->name).enabled) return std::nullopt;
  Table table = *root;
  table.id = view->id, table.name = view->name, table.identity = view->identity;
  return table;
}

std::string locked_clause() { return " " + std::string{locked_mark}; }

bool is_locked_source(const ParsedStatement& s, size_t name) { return has_mark(gap_behind(s, name), locked_mark); }

}  // namespace ddb::sql
