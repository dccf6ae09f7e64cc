#include "sql/access/rights.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "sql/access/grants.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::sql {

Rightset rights_of_kind(DefaultsOn kind) {
  if (kind == DefaultsOn::tables) return relation_rights;
  if (kind == DefaultsOn::sequences) return sequence_rights;
  return kind == DefaultsOn::functions ? routine_rights : schema_rights;
}

Error denied(std::string_view kind, std::string_view name, Right right) {
  return access_error(SqlState::insufficient_privilege, fmt::format("permission denied for {} {}", kind, name),
                      fmt::format("its owner can GRANT {} ON {}", to_string(right), name));
}

Error no_such_role(const std::string& name) {
  return access_error(SqlState::undefined_object, "role \"" + name + "\" does not exist");
}

Error duplicate_role(const std::string& name) {
  return access_error(SqlState::duplicate_object, "role \"" + name + "\" already exists");
}

uint32_t granted_column_id(const Schema& schema, uint64_t relation, std::string_view column) {
  if (const auto table = schema.tables.find(relation); table != schema.tables.end()) {
    const Column* const found = table->second.find_column(column);
    return found != nullptr ? found->id : all_columns;
  }
  if (!schema.views.contains(relation)) return all_columns;
  const std::vector<std::string> names = query_of(schema.views.at(relation)).column_names();
  const auto found = std::ranges::find(names, column);
  return found == names.end() ? all_columns : static_cast<uint32_t>(found - names.begin()) + 1;
}

std::optional<Rights> Rights::of(const Access& roles, std::shared_ptr<const Access> grants, uint64_t role) {
  const Role* const self = roles.find(role);
  if (self == nullptr) return std::nullopt;
  Rights rights;
  rights.role_ = role;
  if (self->superuser) return rights;
  rights.grants_ = std::move(grants);
  rights.bypasses_policies_ = self->bypasses_policies;
  rights.acts_as_ = {everybody};
  std::vector<uint64_t> next{role};
  while (!next.empty()) {
    const uint64_t one = next.back();
    next.pop_back();
    const Role* const known = roles.find(one);
    if (known == nullptr || !rights.acts_as_.insert(one).second || !known->inherits) continue;
    for (const Membership& membership : known->member_of) next.push_back(membership.role);
  }
  return rights;
}

Rights Rights::of_session(const Access* roles, std::shared_ptr<const Access> grants, uint64_t role) {
  Rights rights;
  if (role == everybody || roles == nullptr) return rights;
  rights.grants_ = grants ? std::move(grants) : std::make_shared<const Access>();
  rights.role_ = role;
  rights.acts_as_ = {everybody};
  return of(*roles, rights.grants_, role).value_or(rights);
}

bool Rights::owns(uint64_t object) const {
  if (everything()) return true;
  const uint64_t owner = effective_owner(*grants_, object);
  return owner != everybody && acts_as_.contains(owner);
}

bool Rights::has_policies(const Schema& schema, const Table& table) const {
  if (bypasses_policies() || (lifts_force_ && owns(table.id))) return false;
  return RowSecurity::of(schema, table.name).applies(owns(table.id));
}

template <class Fits>
bool Rights::granted(uint64_t object, Fits fits) const {
  return std::ranges::any_of(grants_->grants, [&](const Grant& grant) {
    return grant.object == object && acts_as_.contains(grant.role) && fits(grant);
  });
}

bool Rights::has_on_all_data(Right right) const {
  if (right == Right::select) return acts_as(predefined::read_all_data);
  return has(Right::insert | Right::update | Right::erase, right) && acts_as(predefined::write_all_data);
}

bool Rights::is_revoked(Right right, uint64_t scope) const {
  return std::ranges::any_of(grants_->revocations, [&](const Revocation& one) {
    return one.object == scope && has(one.rights, right) && acts_as(one.role);
  });
}

bool Rights::holds(Right right, uint64_t scope) const {
  if (everything() || has(implicit_rights(*grants_, scope), right) || may(right, scope)) return true;
  if (scope == the_database) return false;
  if (right == Right::usage && (acts_as(predefined::read_all_data) || acts_as(predefined::write_all_data))) return true;
  return !is_revoked(right, scope) &&
         granted(the_database, [&](const Grant& grant) { return has(rights_on_all_schemas(grant), right); });
}

bool Rights::may_in(Right right, uint64_t scope) const {
  if (everything()) return true;
  const bool is_lenient = right == Right::usage || (scope == public_schema && may(Right::create, the_database));
  return (is_lenient && !is_revoked(right, scope)) || holds(right, scope);
}

bool Rights::may(Right right, uint64_t object, uint32_t column) const {
  if (everything()) return true;
  if (owns(object) && (column == key_sequence_column || !has(grants_->revoked_from_owner(object), right))) return true;
  return has_on_all_data(right) ||
         granted(object, [&](const Grant& grant) { return has(grant.rights, right) && grant.covers(column); });
}

bool is_restricted(const Access& grants, uint64_t function) {
  return std::ranges::any_of(
      grants.grants, [&](const Grant& grant) { return grant.object == function && has(grant.rights, Right::restricted); });
}

bool Rights::may_execute(uint64_t function) const {
  return everything() || !is_restricted(*grants_, function) || may(Right::execute, function);
}

bool Rights::may_some(Right right, uint64_t object) const {
  return may(right, object) ||
         granted(object, [&](const Grant& grant) { return has(grant.rights, right) && grant.column != key_sequence_column; });
}

bool Rights::sees(uint64_t object) const {
  if (acts_as(predefined::read_all_data) || acts_as(predefined::write_all_data) || acts_as(predefined::read_all_stats))
    return true;
  return owns(object) || granted(object, [](const Grant& grant) { return grant.column != key_sequence_column; });
}

bool Rights::may_grant(Rightset rights, uint64_t object, uint32_t column) const {
  if (owns(object)) return true;
  Rightset left = rights;
  for (const Grant& grant : grants_->grants)
    if (grant.object == object && acts_as_.contains(grant.role) && grant.covers(column)) left &= ~grant.grantable;
  return left == 0;
}

}  // namespace ddb::sql
