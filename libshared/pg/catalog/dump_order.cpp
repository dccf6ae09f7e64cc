#include "pg/catalog/dump_order.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "pg/catalog/constraints.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

/// The oids of the catalogs.
constexpr int64_t in_class = 1259, in_constraint = 2606, in_rewrite = 2618, in_trigger = 2620, in_policy = 3256;

void add_index(Rows& out, const IndexView& index) {
  const sql::Table& table = *index.table;
  std::set<size_t> positions;  // zero stands for an expression
  for (const sql::KeyColumn& part : index.columns)
    positions.insert(part.expression.empty() ? table.position(part.column) + 1 : 0);
  for (const size_t position : positions)
    out.add({index.constraint ? in_constraint : in_class, index.oid, 0, in_class, oid_of(table.id), position, "a"});
  if (index.constraint) out.add({in_class, index.oid, 0, in_constraint, index.oid, 0, "i"});
}

void add_foreign_key(Rows& out, const ConstraintView& key) {
  for (const size_t position : key.columns) out.add({in_constraint, key.oid, 0, in_class, oid_of(key.table->id), position, "a"});
  if (key.parent == nullptr) return;
  for (const size_t position : key.parent_columns)
    out.add({in_constraint, key.oid, 0, in_class, oid_of(key.parent->id), position, "n"});
  if (const int64_t index = referenced_index(key); index != 0) out.add({in_constraint, key.oid, 0, in_class, index, 0, "n"});
}

/// A dump sets the state of a partition's copy after it has created the original. pg_dump may not know the copies between the two.
void add_inherited_trigger(Rows& out, const Schema& schema, const sql::Trigger& trigger) {
  const auto partition = Partition::find(schema, trigger.table);
  const std::string& origin = descriptor_of(trigger).relation;
  if (!partition || sql::same_name(origin, trigger.table)) return;
  for (const sql::Trigger* const original : schema.triggers_of(origin))
    if (original->name == trigger.name) out.add({in_trigger, oid_of(trigger.id), 0, in_trigger, oid_of(original->id), 0, "P"});
}

void add_triggers_and_policies(Rows& out, const Schema& schema) {
  std::set<std::pair<int64_t, std::string>> seen;  // a trigger is stored once for each event, and pg_trigger shows the first
  for (const auto& [id, trigger] : schema.triggers) {
    const auto relation = relation_number(schema, trigger.table);
    if (!relation) continue;
    const auto said = trigger_command(trigger);
    if (!said || !seen.emplace(*relation, said->name).second) continue;
    out.add({in_trigger, oid_of(id), 0, in_class, *relation, 0, "a"});
    add_inherited_trigger(out, schema, trigger);
  }
  for (const auto& [id, policy] : schema.policies)
    if (!policy.is_switch() && schema.has_relation(policy.table))
      out.add({in_policy, oid_of(id), 0, in_class, oid_of(policy.table), 0, "a"});
}

/// A view does not store these, so its source is bound again. Returns none if that fails.
std::set<uint64_t> grouped_keys_of(const sql::View& view, const Schema& schema, const Zone& zone) {
  const auto source = present_source(as_view(view), schema, zone);
  const auto tree = source ? std::optional{Tree::of(*source)} : std::nullopt;
  if (!tree || !*tree || nodes_with((*tree)->root(), "groupClause").empty()) return {};
  queries::Resolutions found;
  const auto bound = Reading{.text = *source, .schema = schema, .zone = zone}.with_context([&](queries::Context context) {
    context.view = true, context.resolutions = &found;
    (void)queries::write_statement((*tree)->root(), source->size(), context);
  });
  return bound ? std::move(found.grouped_keys) : std::set<uint64_t>{};
}

}  // namespace

void add_part_dependencies(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    for (const IndexView& index : indexes_of(table)) add_index(out, index);
  for (const ConstraintView& one : constraints_of(schema))
    if (!one.is_check()) add_foreign_key(out, one);
  add_triggers_and_policies(out, schema);
}

void add_grouped_keys(Rows& out, const Schema& schema, const sql::View& view, int64_t rule) {
  for (const uint64_t id : grouped_keys_of(view, schema, out.environment.settings->zone()))
    for (const IndexView& index : schema.tables.contains(id) ? indexes_of(schema.tables.at(id)) : std::vector<IndexView>{})
      if (index.primary) out.add({in_rewrite, rule, 0, in_constraint, index.oid, 0, "n"});
}

}  // namespace ddb::pg
