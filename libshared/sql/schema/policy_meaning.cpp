#include "sql/schema/policy_meaning.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>

#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema_text/alter_statement.hpp"
#include "sql/schema_text/policy_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

std::atomic<MakePolicyBinder> policy_binders_in_use{nullptr};

PolicyBinder policy_binder_for(const Schema& schema) {
  const MakePolicyBinder make = policy_binders_in_use;
  if (make != nullptr) return make(schema);
  return [](uint64_t, const std::string&) { return std::optional<PolicyBinding>{}; };
}

/// Returns a statement that gives and takes the same names, and that the shadow can run; empty: `s` changes no name.
std::string change_of_names(const ParsedStatement& s) {
  if (s.head.tag == "DROP TABLE" || s.head.tag == "DROP VIEW") return std::string{s.cut(s.all())};
  if (s.head.tag != "ALTER TABLE" || parse_alter_table(s.text)) return {};
  if (s.is_any(s.head.name.last, {"RENAME", "DROP"})) return std::string{s.cut(s.all())};
  if (TableDescriptor::decode(s, s.head.added).columns.empty()) return {};
  return fmt::format("ALTER TABLE {} ADD COLUMN {}", s.cut(s.head.name), quote_name(s.name(s.head.added.first)));
}

}  // namespace

void use_policy_binders(MakePolicyBinder make) { policy_binders_in_use = make; }

PolicyChange::PolicyChange(const Schema& before, const Schema& after)
    : before_{before}, after_{after}, bind_before_{policy_binder_for(before)}, bind_after_{policy_binder_for(after)} {
  for (const auto& [id, table] : before.tables) add_changed_names(table);
}

void PolicyChange::add_changed_names(const Table& was) {
  const Table* const namesake = after_.find_table(was.name);
  const auto same = after_.tables.find(was.id);
  if (same == after_.tables.end()) {
    if (namesake != nullptr && before_.tables.contains(namesake->id)) changed_.push_back({&was, "", true});
    return;
  }
  const Table& is = same->second;
  if (!same_name(was.name, is.name)) changed_.push_back({&was, "", after_.relation_id(was.name) != 0});
  for (const Column& column : was.columns) {
    const Column* const holder = is.find_column(column.name);
    if (holder == nullptr) changed_.push_back({&was, column.name, false});
    else if (holder->id != column.id && (is.column(column.id) != nullptr || was.column(holder->id) != nullptr))
      changed_.push_back({&was, column.name, true});
  }
  for (const Column& column : is.columns)
    if (was.find_column(column.name) == nullptr) changed_.push_back({&was, column.name, false});
}

bool PolicyChange::keeps_meaning(const Policy& policy, const std::string& condition) const {
  if (condition.empty()) return true;
  const PolicyNames words{before_, policy, condition};
  const auto is_mentioned = [&](const ChangedName& one) {
    return one.column.empty() ? words.has_table(*one.table) : words.has_column(*one.table, one.column);
  };
  const auto is_user = [&](const ChangedName& one) { return same_name(one.column, user_keyword) && is_mentioned(one); };
  if (std::ranges::any_of(changed_, is_user) && says_user(condition)) return false;
  const auto may_concern = [&](const ChangedName& one) { return one.table->id == policy.table || words.has_table(*one.table); };
  // Most policies read only their own row, and need not be bound for a change of another table.
  if (!words.has_subquery() && before_.tables.contains(policy.table) && std::ranges::none_of(changed_, may_concern)) return true;

  const auto was = bind_before_(policy.table, condition);
  if (!was) return std::ranges::none_of(changed_, is_mentioned);
  const auto is = bind_after_(policy.table, condition);
  const auto passes_on = [&](const ChangedName& one) { return one.is_reassigned && is_mentioned(one); };
  return is && is->names == was->names && std::ranges::none_of(changed_, passes_on);
}

std::optional<Policy> PolicyChange::surviving(Policy policy, bool may_fail) const {
  for (std::string* const condition : {&policy.visible, &policy.check}) {
    if (keeps_meaning(policy, *condition)) continue;
    const auto bound = bind_before_(policy.table, *condition);
    if (!bound || !(may_fail ? bound->is_settled : keeps_meaning(policy, bound->qualified))) return std::nullopt;
    *condition = bound->qualified;
  }
  return policy;
}

std::string lost_meaning(const Policy& policy, const Schema& schema) {
  return fmt::format("policy {} on table {} would not keep its meaning", policy.name, schema.relation_name(policy.table));
}

Result<void> check_column_named_user(const ParsedStatement& s, const Schema& schema) {
  const Table* const table =
      s.head.tag == "ALTER TABLE" && !schema.policies.empty() ? schema.find_table(s.own_name(s.head.name)) : nullptr;
  if (table == nullptr) return {};
  const auto loss = ColumnLoss::of(s);
  const std::string gained = loss ? loss->renamed_to.value_or("") : s.head.added.empty() ? "" : s.name(s.head.added.first);
  if (!same_name(gained, user_keyword) && !(loss && same_name(loss->column, user_keyword))) return {};
  for (const auto& [id, policy] : schema.policies)
    for (const std::string& condition : {policy.visible, policy.check})
      if (says_user(condition) && PolicyNames{schema, policy, condition}.has_column(*table, user_keyword))
        return fail(SqlState::feature_not_supported, lost_meaning(policy, schema),
                    "first write \"user\" or current_user in it, in place of user");
  return {};
}

Result<std::vector<Policy>> policies_to_qualify(const ParsedStatement& s, const Schema& schema) {
  const std::string ddl = schema.policies.empty() ? "" : change_of_names(s);
  if (ddl.empty()) return {};
  const auto after = ShadowCatalog::unloaded(schema)->execute(ddl);
  if (!after) return std::unexpected(after.error());
  const PolicyChange change{schema, *after};
  std::vector<Policy> out;
  for (const auto& [id, policy] : schema.policies) {
    if (!after->has_relation(policy.table)) continue;
    auto kept = change.surviving(policy, s.head.kind == StatementKind::drop);
    if (!kept)
      return fail(SqlState::feature_not_supported, lost_meaning(policy, schema),
                  "make this change with psql, or drop the policy first and create it again afterwards");
    if (*kept != policy) out.push_back(*std::move(kept));
  }
  return out;
}

}  // namespace ddb::sql
