#include "sql/access/role_store.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "proto/meta_keys.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/access/policy_roles.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

constexpr const char* next_role_key = "next_role";
constexpr BytesView stored_triggers_prefix = "schema/trigger/";

/// SE20: makes each change of the database's schema that has begun start again, by writing its head anew. Returns the record of one
/// that is already announced, and so cannot be stopped.
Result<std::optional<DraftRecord>> fence_changes(env::Meta& database) {
  for (;;) {
    const auto found = database.range(proto::schema_head_key, {});
    const auto head = found ? decode_schema(found->entries) : std::unexpected(found.error());
    if (!head) return std::unexpected(head.error());
    if (!head->committing.empty()) {
      const auto draft = database.range(head->committing, {});
      if (draft && draft->entries.empty()) return std::nullopt;
      auto record = draft ? codec::decode<DraftRecord>(draft->entries.front().value) : std::unexpected(draft.error());
      if (!record) return std::unexpected(record.error());
      return *std::move(record);
    }
    const auto gateways = database.range(proto::gateway_prefix, prefix_end(proto::gateway_prefix));
    if (!gateways) return std::unexpected(gateways.error());
    if (found->entries.empty() || gateways->entries.empty()) return std::nullopt;
    const env::MetaEntry& entry = found->entries.front();
    const auto written = database.txn({{entry.key, entry.mod_revision}}, {{entry.key, entry.value, {}, {}}});
    if (written && written->succeeded) return std::nullopt;
    if (!written && written.error().code != Code::unknown_outcome) return std::unexpected(written.error());
  }
}

/// Entries of dropped objects stay, so only the whole schema tells whether one counts.
Result<RoleDependents> load_dependents(const Role& role, env::Meta& database, const DependentsSearch& search) {
  const auto announced = search.fences && DDB_KEEPS("SE20") ? fence_changes(database) : std::nullopt;
  if (!announced) return std::unexpected(announced.error());
  const auto access = load_access(database);
  if (!access) return std::unexpected(access.error());
  const Access none, &grants = *access ? **access : none;
  const bool is_mentioned =
      std::ranges::count(grants.owners, role.id, &Owner::role) + std::ranges::count(grants.grants, role.id, &Grant::role) > 0;
  const auto load = [&](BytesView prefix) {
    return database.range(prefix, prefix_end(prefix)).and_then([](const auto& keys) { return decode_schema(keys.entries); });
  };
  auto stored = load(is_mentioned || *announced ? BytesView{proto::schema_prefix} : stored_triggers_prefix);
  const auto lacks_table = [](const auto& entry) { return policy_in(entry.second).has_value(); };
  if (stored && std::ranges::any_of(stored->schema.triggers, lacks_table)) stored = load(proto::schema_prefix);
  if (!stored) return std::unexpected(stored.error());
  RoleDependents found = dependents_of(role, stored->schema, grants, search.counts_privileges);
  if (!*announced || !found.objects.empty()) return found;
  const auto next = committed_schema(stored->schema, **announced);
  if (!next) return std::unexpected(next.error());
  return dependents_of(role, *next, *access_of(*next), search.counts_privileges);
}

}  // namespace

Result<uint64_t> draw_role_id(env::Meta& cluster, const Access& roles) {
  for (;;) {
    const auto found = cluster.range(next_role_key, {});
    if (!found) return std::unexpected(found.error());
    const env::MetaEntry counter = found->entries.empty() ? env::MetaEntry{} : found->entries.front();
    const auto next = counter.mod_revision ? codec::decode<uint64_t>(counter.value) : roles.next_role;
    if (!next) return fail(Code::bad_data, "metadata key " + counter.key + " does not hold what it should");
    const uint64_t id = std::max(*next, roles.next_role);  // restores and earlier releases do not move the counter
    const auto drawn = cluster.txn({{next_role_key, counter.mod_revision}}, {{next_role_key, codec::encode(id + 1), {}, {}}});
    if (drawn && drawn->succeeded) return id;
    if (!drawn && drawn.error().code != Code::unknown_outcome) return std::unexpected(drawn.error());
  }
}

RoleDependents dependents_of(const Role& role, const Schema& schema, const Access& grants, bool counts_privileges) {
  RoleDependents out;
  const auto add = [&](const char* relation, uint64_t id) {
    const std::string object = describe_object(schema, id);
    if (object.empty() || (!out.objects.empty() && out.objects.back() == relation + object))
      return;  // a materialized view is two
    out.objects.push_back(relation + object);
  };
  const auto is_on_dropped_column = [&](const Grant& grant) {
    return grant.column != all_columns && grant.column != key_sequence_column && schema.tables.contains(grant.object) &&
           schema.tables.at(grant.object).column(grant.column) == nullptr;
  };
  for (const Owner& owner : grants.owners)
    if (owner.role == role.id && counts_privileges) add("owner of ", owner.object);
  for (const Grant& grant : grants.grants)
    if (grant.role == role.id && !is_on_dropped_column(grant) &&
        ((counts_privileges ? grant.rights : grant.grantable) & effective_rights(schema, grant.object)) != 0)
      add("privileges for ", grant.object);
  const Access alone{.roles = {role}};
  for (const Policy& policy : policies_for_roles(schema)) {
    if (std::ranges::count(role_ids_of(policy, grants, alone), std::optional{role.id}) == 0) continue;
    out.objects.push_back("target of policy " + policy.name + " on table " + std::string{schema.relation_name(policy.table)});
    out.has_policies = true;
  }
  return out;
}

Result<std::vector<RoleDependents>> stored_dependents_of(const Role& role, env::Meta& cluster, const DependentsSearch& search) {
  const auto databases = Databases{cluster}.list();
  if (!databases) return std::unexpected(databases.error());
  std::vector<RoleDependents> out;
  for (const NamedDatabase& database : *databases) {
    if (database.record.kind != DatabaseKind::own || search.skipped.contains(database.record.number)) continue;
    DatabaseMeta own{cluster, database.record.number};
    auto found = load_dependents(role, own, search);
    if (!found && found.error().code != Code::not_found) return std::unexpected(found.error());
    if (!found || found->objects.empty()) continue;
    found->database = database.name;
    out.push_back(*std::move(found));
  }
  return out;
}

Result<void> check_unused(const Role& role, const RoleDependents& dependents) {
  constexpr size_t told_max = 5;
  const std::span objects{dependents.objects};
  if (objects.empty()) return {};
  std::string message = fmt::format("role \"{}\" cannot be dropped because some objects depend on it: {}", role.name,
                                    fmt::join(objects.first(std::min(objects.size(), told_max)), ", "));
  if (objects.size() > told_max) message += fmt::format(" and {} more", objects.size() - told_max);
  if (!dependents.database.empty()) message += " in database " + dependents.database;
  return std::unexpected(access_error(SqlState::dependent_objects_still_exist, std::move(message),
                                      "run REASSIGN OWNED and DROP OWNED in each database that has any"));
}

}  // namespace ddb::sql
