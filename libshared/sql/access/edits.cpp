#include "sql/access/edits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/access/grants.hpp"

namespace ddb::sql {

namespace {

using namespace access_edit;

std::unexpected<Error> changed_by_another(const std::string& what) {
  return fail(Code::conflict, "another transaction has changed " + what, "restart the transaction");
}

Role with_groups_of(const Role& stored, Role role) {
  role.member_of = stored.member_of;
  return role;
}

Result<void> apply_edit(const ReplaceRole& edit, Access& access) {
  DDB_ASSERT(edit.before || edit.after);
  const Role& named = edit.before ? *edit.before : *edit.after;
  const auto stored = std::ranges::find(access.roles, named.id, &Role::id);
  const bool exists = stored != access.roles.end();
  if (!exists && !edit.after) return {};
  if (exists != edit.before.has_value() || (exists && *stored != with_groups_of(*stored, named)))
    return changed_by_another("role " + named.name);
  if (!edit.after) {
    access.roles.erase(stored);
    for (Role& other : access.roles) std::erase_if(other.member_of, [&](const Membership& one) { return one.role == named.id; });
    std::erase_if(access.defaults, [&](const DefaultGrant& one) { return one.maker == named.id || one.role == named.id; });
    return {};
  }
  if (const Role* const namesake = access.find(edit.after->name); namesake != nullptr && namesake->id != named.id)
    return std::unexpected(duplicate_role(namesake->name));
  if (exists) *stored = with_groups_of(*stored, *edit.after);
  else access.roles.push_back(named);
  access.next_role = std::max(access.next_role, named.id + 1);
  if (access.secret.empty()) access.secret = edit.secret;
  return {};
}

Result<void> apply_edit(const SetMember& edit, Access& access) {
  const auto member = std::ranges::find(access.roles, edit.member, &Role::id);
  const Role* const group = access.find(edit.group);
  if (member == access.roles.end() || group == nullptr) return changed_by_another("the roles");
  if (edit.gives && access.is_member(edit.group, edit.member))
    return std::unexpected(access_error(SqlState::invalid_grant_operation,
                                        fmt::format("role \"{}\" is a member of role \"{}\"", group->name, member->name)));
  std::vector<Membership>& groups = member->member_of;
  auto known = std::ranges::find(groups, edit.group, &Membership::role);
  if (known == groups.end() && !edit.gives) return {};
  if (known == groups.end()) known = groups.insert(known, Membership{edit.group});
  if (edit.option) known->admin = edit.gives;
  else if (!edit.gives) groups.erase(known);
  return {};
}

/// nullptr: the grant is not for the owner of its whole object.
Owner* owner_as_grantee(const Grant& grant, Access& access) {
  const auto owner = std::ranges::find(access.owners, grant.object, &Owner::object);
  return owner != access.owners.end() && owner->role == grant.role && grant.column == all_columns ? &*owner : nullptr;
}

Result<void> apply_edit(const Give& edit, Access& access) {
  if (Owner* const owner = owner_as_grantee(edit.grant, access); owner != nullptr && edit.grantor == GrantSource::owner)
    owner->revoked &= ~edit.grant.rights;
  add_grant(access, edit.grant, edit.grantor);
  return {};
}

Result<void> apply_edit(const Take& edit, Access& access) {
  if (Owner* const owner = owner_as_grantee(edit.grant, access); owner != nullptr && !edit.grantors)
    owner->revoked |= edit.grant.rights;
  if (edit.closes_scope) note_revocation(access, {edit.grant.object, edit.grant.role, edit.grant.rights});
  revoke_grant(access, edit.grant, edit.grantors);
  return {};
}

Result<void> apply_edit(const TakeAbandoned& edit, Access& access) {
  const auto on_scope = [&] { return edit.is_scope ? grants_on_scope(access, edit.object) : std::vector<Grant>{}; };
  const std::vector<Grant> before = on_scope();
  if (!revoke_abandoned(access, edit.object)) return {};
  if (!edit.cascades)
    return std::unexpected(
        access_error(SqlState::dependent_objects_still_exist, "dependent privileges exist", "use CASCADE to revoke them too"));
  const std::vector<Grant> after = on_scope();
  for (const Grant& was : before) {
    const auto is = std::ranges::find(after, was.role, &Grant::role);
    const Rightset kept = implicit_rights(access, edit.object) | (is == after.end() ? 0 : is->rights);
    note_revocation(access, {edit.object, was.role, was.rights & ~kept});
  }
  return {};
}

Result<void> apply_edit(const TakeAll& edit, Access& access) {
  std::set<uint64_t> passed_on;
  for (const Grant& grant : access.grants)
    if (grant.role == edit.role && grant.grantable != 0) passed_on.insert(grant.object);
  std::erase_if(access.grants, [&](const Grant& grant) { return grant.role == edit.role; });
  for (const uint64_t object : passed_on) revoke_abandoned(access, object);
  std::erase_if(access.defaults, [&](const DefaultGrant& one) { return one.role == edit.role || one.maker == edit.role; });
  return {};
}

/// A default without a recorded schema may have been for public.
Result<void> apply_edit(const SetDefault& edit, Access& access) {
  const DefaultGrant& said = edit.grant;
  const auto is_meant = [&](const DefaultGrant& one) {
    const bool may_be_public = !edit.gives && one.on == DefaultsOn::unrecorded && said.schema == public_schema;
    return one.maker == said.maker && one.kind() == said.on && one.role == said.role &&
           (one.schema == said.schema || may_be_public);
  };
  const bool is_for_owner = said.role == said.maker && said.role != everybody && said.schema == the_database;
  if (std::ranges::none_of(access.defaults, is_meant)) access.defaults.push_back(said);
  for (DefaultGrant& one : access.defaults) {
    if (!is_meant(one)) continue;
    one.rights = edit.gives ? one.rights | said.rights : one.rights & ~said.rights;
    one.grantable = edit.gives ? one.grantable | said.grantable : one.grantable & one.rights & ~said.grantable;
    if (is_for_owner) one.revoked = edit.gives ? one.revoked & ~said.rights : one.revoked | said.rights;
  }
  std::erase_if(access.defaults, [](const DefaultGrant& one) { return one.rights == 0 && one.revoked == 0; });
  return {};
}

Result<void> apply_edit(const ExpectOwner& edit, const Access& access) {
  return effective_owner(access, edit.object) == edit.role ? Result<void>{} : changed_by_another("the owner of an object");
}

Result<void> apply_edit(const SetListed& edit, Access& access) {
  std::erase(access.*edit.list, edit.object);
  if (edit.is_listed) (access.*edit.list).push_back(edit.object);
  return {};
}

Result<void> apply_edit(const SetSizeLimit& edit, Access& access) {
  access.size_limit = edit.bytes;
  return {};
}

/// As in PostgreSQL, the new owner takes the place of the former one in all grants on the object.
Result<void> apply_edit(const Owner& next, Access& access) {
  const uint64_t former = access.owner_of(next.object);
  const Rightset revoked = next.revoked | access.revoked_from_owner(next.object);
  if (former == next.role) return {};
  std::erase_if(access.owners, [&](const Owner& one) { return one.object == next.object; });
  if (next.role != everybody) access.owners.push_back({next.object, next.role, revoked});
  std::vector<Grant> taken;
  const auto is_on_it = [&](const Grant& grant) { return grant.object == next.object; };
  std::ranges::copy_if(access.grants, std::back_inserter(taken), is_on_it);
  std::erase_if(access.grants, is_on_it);
  for (const Grant& grant : taken) {
    const bool moves = grant.role == former && former != everybody;
    if (moves && next.role == everybody) continue;
    for (const auto& [grantor, rights, grantable] : grantors_of(grant))
      add_grant(access, {grant.object, grant.column, moves ? next.role : grant.role, rights, grantable},
                grantor == former ? GrantSource::owner : grantor);
  }
  return {};
}

Result<void> apply_edit(const PolicyRoles& bound, Access& access) {
  std::erase_if(access.policies, [&](const PolicyRoles& one) { return one.policy == bound.policy; });
  access.policies.push_back(bound);
  return {};
}

void copy_object(uint64_t from, uint64_t to, Access& access) {
  Access copy{.grants = access.grants, .owners = access.owners, .audited = access.audited, .invoker_views = access.invoker_views};
  renumber_objects(copy, [&](uint64_t id) { return id == from ? std::optional{to} : std::nullopt; });
  const auto append = [&](auto... lists) { (std::ranges::move(copy.*lists, std::back_inserter(access.*lists)), ...); };
  append(&Access::grants, &Access::owners, &Access::audited, &Access::invoker_views);
}

Result<void> apply_edit(const Successor& next, Access& access) {
  renumber_objects(access,
                   [&](uint64_t id) { return id == next.id ? std::nullopt : std::optional{id == next.of ? next.id : id}; });
  if (next.leaves_copy) copy_object(next.id, next.of, access);
  const auto is_on_column = [&](const Grant& grant) {
    return grant.object == next.id && grant.column != all_columns && grant.column != key_sequence_column;
  };
  std::erase_if(access.grants, [&](const Grant& grant) { return is_on_column(grant) && !next.columns.contains(grant.column); });
  for (Grant& grant : access.grants)
    if (is_on_column(grant)) grant.column = next.columns.at(grant.column);
  if (next.key_sequence == 0) return {};
  std::erase_if(access.grants, [&](const Grant& grant) { return grant.object == next.key_sequence; });
  for (Grant& grant : access.grants)
    if (grant.object == next.id && grant.column == key_sequence_column)
      grant.object = next.key_sequence, grant.column = all_columns;
  std::erase_if(access.owners, [&](const Owner& one) { return one.object == next.key_sequence; });
  if (const auto owner = std::ranges::find(access.owners, next.id, &Owner::object); owner != access.owners.end())
    access.owners.push_back({next.key_sequence, owner->role});
  return {};
}

}  // namespace

Result<void> apply_change(const AccessChange& change, Access& access) {
  for (const access_edit::Edit& edit : change.edits)
    if (auto done = std::visit([&](const auto& one) { return apply_edit(one, access); }, edit); !done) return done;
  return {};
}

}  // namespace ddb::sql
