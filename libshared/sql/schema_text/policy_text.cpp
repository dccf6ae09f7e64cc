#include "sql/schema_text/policy_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view policy_event = "UPDATE OF row_security_note ON";
/// By Policy::Kind. They are stored.
constexpr std::array<std::string_view, 3> policy_kind_words{"policy", "enabled", "forced"};
/// The places of the literals in the trigger's body.
enum PolicyLiteral : uint8_t { kind_at, policy_name_at, command_at, permissive_at, visible_at, check_at, roles_at };

/// Empty: the trigger has another form.
std::vector<std::string> policy_literals(std::string_view create) {
  if (!create.contains(policy_event)) return {};  // spares the lexer for ordinary triggers
  const ParsedStatement s = parse_statement(create);
  const size_t body = s.is(3, "AFTER") ? 9 : 10;  // CREATE TRIGGER name AFTER UPDATE OF column ON table
  if (!s.is(body, "BEGIN") || !s.is(body + 1, "SELECT") || s.cut({body - 5, body - 1}) != policy_event) return {};
  std::vector<std::string> texts;
  for (size_t i = body + 2; i < s.tokens.size() && !s.is(i, "END"); i += 2) {
    if (s.tokens[i].kind != TokenKind::string) return {};
    texts.push_back(s.name(i));
  }
  return texts;
}

/// nullptr: the schema lacks it.
const ObjectIdentity* identity_of_table(const Policy& policy, const Schema& schema) {
  if (const auto table = schema.tables.find(policy.table); table != schema.tables.end()) return &table->second.identity;
  const auto view = schema.objects().find(policy.table);
  return view == schema.objects().end() ? nullptr : &view->second.identity;
}

}  // namespace

std::string free_trigger_name(const Policy& policy, const Schema& schema, std::string_view table) {
  const std::string base = fmt::format("{} on {}", policy.is_switch() ? "row security" : "policy " + policy.name, table);
  std::string name = base;
  for (int number = 2; schema.trigger_id(name) != 0; ++number) name = fmt::format("{} {}", base, number);
  return name;
}

std::string policy_trigger_text(const Policy& policy, std::string_view table, bool on_view) {
  std::string list = quote_text(policy_kind_words.at(std::to_underlying(policy.kind)));
  if (!policy.is_switch()) {
    list += fmt::format(", {}, {}, '{}', {}, {}", quote_text(policy.name), quote_text(policy.command),
                        policy.permissive ? "permissive" : "restrictive", quote_text(policy.visible), quote_text(policy.check));
    for (const std::string& role : policy.roles) list += ", " + quote_text(role);
  }
  return fmt::format("CREATE TRIGGER {} {} {} {} BEGIN SELECT {}; END", quote_name(policy.trigger),
                     on_view ? "INSTEAD OF" : "AFTER", policy_event, quote_name(table), list);
}

Policy new_policy(Policy policy, const Schema& schema, std::string_view table) {
  policy.id = 0;
  policy.table = schema.relation_id(table);
  policy.trigger = free_trigger_name(policy, schema, table);
  return policy;
}

Trigger as_trigger(const Policy& policy, const Schema& schema) {
  const ObjectIdentity* const place = identity_of_table(policy, schema);
  DDB_ASSERT(place != nullptr);
  const std::string_view table = schema.relation_name(policy.table);
  return {.id = policy.id,
          .name = policy.trigger,
          .table = std::string{table},
          .sql = policy_trigger_text(policy, table, schema.objects().contains(policy.table)),
          .identity = {ObjectKind::policy, place->schema, policy.is_switch() ? policy.trigger : policy.name}};
}

std::optional<Trigger> stored_trigger(const Schema& schema, uint64_t id) {
  if (const auto trigger = schema.triggers.find(id); trigger != schema.triggers.end()) return trigger->second;
  const auto policy = schema.policies.find(id);
  if (policy == schema.policies.end() || !schema.has_relation(policy->second.table)) return std::nullopt;
  return as_trigger(policy->second, schema);
}

TriggerMap stored_triggers(const Schema& schema) {
  TriggerMap all = schema.triggers;
  for (const auto& [id, policy] : schema.policies)
    if (schema.has_relation(policy.table)) all.emplace(id, as_trigger(policy, schema));
  return all;
}

std::vector<Trigger> stored_triggers_on(const Schema& schema, std::string_view relation) {
  std::vector<Trigger> all;
  for (const Trigger* const trigger : triggers_on(schema, relation)) all.push_back(*trigger);
  for (const Policy* const policy : schema.policies_on(relation)) all.push_back(as_trigger(*policy, schema));
  std::ranges::sort(all, {}, &Trigger::id);
  return all;
}

std::vector<const Policy*> reprinted_policies(const Schema& before, const Schema& after) {
  std::vector<const Policy*> out;
  for (const auto& [id, policy] : after.policies) {
    const ObjectIdentity *const was = identity_of_table(policy, before), *const is = identity_of_table(policy, after);
    if (is == nullptr) continue;
    const auto old = before.policies.find(id);
    if (old == before.policies.end() || old->second != policy || was == nullptr || was->schema != is->schema ||
        before.relation_name(policy.table) != after.relation_name(policy.table))
      out.push_back(&policy);
  }
  return out;
}

std::optional<Policy> policy_in(const Trigger& trigger) {
  const std::vector<std::string> texts = policy_literals(trigger.sql);
  const auto* const word = texts.empty() ? policy_kind_words.end() : std::ranges::find(policy_kind_words, texts[kind_at]);
  if (word == policy_kind_words.end()) return std::nullopt;
  Policy policy{.id = trigger.id, .trigger = trigger.name, .kind = static_cast<Policy::Kind>(word - policy_kind_words.begin())};
  if (policy.is_switch()) return policy;
  if (texts.size() <= roles_at) return std::nullopt;
  policy.name = texts[policy_name_at];
  policy.command = texts[command_at];
  policy.permissive = texts[permissive_at] == "permissive";
  policy.visible = texts[visible_at];
  policy.check = texts[check_at];
  policy.roles.assign(texts.begin() + roles_at, texts.end());
  return policy;
}

void put_trigger(Schema& schema, Trigger trigger, const Policy* printed_from) {
  const uint64_t id = trigger.id;
  const bool has_fields = printed_from != nullptr && printed_from->id == id && schema.has_relation(printed_from->table) &&
                          same_name(schema.relation_name(printed_from->table), trigger.table);
  std::optional<Policy> policy = has_fields ? std::optional{*printed_from} : (trigger.record ? std::nullopt : policy_in(trigger));
  if (policy && !has_fields) policy->table = schema.relation_id(trigger.table);
  if (policy && policy->table != 0) {
    schema.triggers.erase(id);
    schema.policies.insert_or_assign(id, *std::move(policy));
  } else {
    schema.policies.erase(id);
    if (!policy) read_record(trigger);  // else it becomes a policy once its table is there
    schema.triggers.insert_or_assign(id, std::move(trigger));
  }
}

std::vector<Trigger> printed_policies_of(const Schema& schema, std::span<const uint64_t> relations) {
  const std::set<uint64_t> wanted{relations.begin(), relations.end()};
  std::vector<Trigger> out;
  for (const auto& [id, policy] : schema.policies)
    if (wanted.contains(policy.table) && schema.has_relation(policy.table)) out.push_back(as_trigger(policy, schema));
  return out;
}

void follow_table_names(Schema& schema, const std::vector<Trigger>& printed) {
  for (const Trigger& trigger : printed) {
    const auto kept = schema.policies.find(trigger.id);
    if (kept != schema.policies.end() && schema.relation_id(trigger.table) != kept->second.table) put_trigger(schema, trigger);
  }
}

}  // namespace ddb::sql
