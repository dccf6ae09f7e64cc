#include "sql/access/grants.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <tuple>
#include <utility>

namespace ddb::sql {

namespace {

void set_sources(Grant& grant, std::vector<GrantSource> sources) {
  std::erase_if(sources, [](const GrantSource& source) { return source.rights == 0; });
  grant.rights = grant.grantable = 0;
  for (const GrantSource& source : sources) {
    grant.rights |= source.rights;
    grant.grantable |= source.grantable;
  }
  grant.sources = std::move(sources);
}

void erase_empty_grants(Access& access) {
  std::erase_if(access.grants, [](const Grant& grant) { return grant.rights == 0; });
}

Rightset revoked_from(const Access& grants, uint64_t scope, uint64_t role) {
  Rightset all = 0;
  for (const Revocation& one : grants.revocations)
    if (one.object == scope && (one.role == role || one.role == everybody)) all |= one.rights;
  return all;
}

/// The grant options on one object that come from its owner, directly or through other roles. A cycle does not support itself.
class RootedOptions {
 public:
  RootedOptions(const Access& access, uint64_t object) : owner_{effective_owner(access, object)} {
    for (bool grown = true; std::exchange(grown, false);) {
      for (const Grant& grant : access.grants) {
        if (grant.object != object) continue;
        Rightset& held = held_[{grant.role, grant.column}];
        const Rightset before = held;
        for (const GrantSource& source : grantors_of(grant)) held |= source.grantable & of(source.grantor, grant.column);
        grown = grown || held != before;
      }
    }
  }

  Rightset of(uint64_t grantor, uint32_t column) {
    if (grantor == GrantSource::owner || grantor == GrantSource::unknown || grantor == owner_) return ~Rightset{0};
    Rightset all = 0;
    for (const uint64_t role : {grantor, everybody})
      for (const uint32_t part : {column, column == key_sequence_column ? column : all_columns}) all |= held_[{role, part}];
    return all;
  }

 private:
  const uint64_t owner_;
  std::map<std::pair<uint64_t, uint32_t>, Rightset> held_;  // by role and column
};

}  // namespace

std::vector<GrantSource> grantors_of(const Grant& grant) {
  if (!grant.sources.empty()) return grant.sources;
  return {{GrantSource::unknown, grant.rights, grant.grantable}};
}

void add_grant(Access& access, const Grant& wanted, uint64_t grantor) {
  const auto key = [](const Grant& grant) { return std::tuple{grant.object, grant.column, grant.role}; };
  auto grant = std::ranges::find(access.grants, key(wanted), key);
  if (grant == access.grants.end()) grant = access.grants.insert(grant, Grant{wanted.object, wanted.column, wanted.role});
  std::vector<GrantSource> sources = grantors_of(*grant);
  auto source = std::ranges::find(sources, grantor, &GrantSource::grantor);
  if (source == sources.end()) source = sources.insert(source, GrantSource{.grantor = grantor});
  source->rights |= wanted.rights;
  source->grantable |= wanted.grantable;
  set_sources(*grant, std::move(sources));
}

std::vector<GrantSource> grantors_for(const Access& access, const Grant& wanted, const Rights& by) {
  std::vector<GrantSource> parts;
  std::map<uint64_t, Rightset> options;  // by the role that holds them
  for (const Grant& held : access.grants)
    if (held.object == wanted.object && by.acts_as(held.role) && held.covers(wanted.column))
      options[held.role == everybody ? by.role() : held.role] |= held.grantable;
  Rightset left = wanted.rights;
  const auto give_as = [&](uint64_t grantor) {
    const Rightset part = left & options[grantor];
    if (part != 0) parts.push_back({grantor, part, wanted.grantable & part});
    left &= ~part;
  };
  give_as(by.role());
  for (const uint64_t group : options | std::views::keys) give_as(group);
  return parts;
}

void revoke_grant(Access& access, const Grant& unwanted, const std::optional<std::set<uint64_t>>& grantors) {
  for (Grant& grant : access.grants) {
    if (grant.object != unwanted.object || grant.role != unwanted.role || !unwanted.covers(grant.column)) continue;
    std::vector<GrantSource> sources = grantors_of(grant);
    for (GrantSource& source : sources) {
      const bool gave = !grantors || (source.grantor != GrantSource::owner && grantors->contains(source.grantor));
      if (!gave && source.grantor != GrantSource::unknown) continue;
      source.rights &= ~unwanted.rights;
      source.grantable &= source.rights & ~unwanted.grantable;
    }
    set_sources(grant, std::move(sources));
  }
  erase_empty_grants(access);
}

bool revoke_abandoned(Access& access, uint64_t object) {
  RootedOptions options{access, object};
  bool found = false;
  for (Grant& grant : access.grants) {
    if (grant.object != object || grant.sources.empty()) continue;
    std::vector<GrantSource> sources = grant.sources;
    for (GrantSource& source : sources) {
      source.rights &= options.of(source.grantor, grant.column);
      source.grantable &= source.rights;
    }
    found = found || sources != grant.sources;
    set_sources(grant, std::move(sources));
  }
  erase_empty_grants(access);
  return found;
}

uint64_t database_owner(const Access& grants) {
  if (const uint64_t owner = grants.owner_of(the_database); owner != everybody) return owner;
  const auto gives_all = [](const GrantSource& one) {
    return one.grantor == GrantSource::unknown && (one.grantable & database_rights) == database_rights;
  };
  for (const Grant& grant : grants.grants | std::views::reverse)  // former owners have kept their grants
    if (grant.object == the_database && std::ranges::any_of(grantors_of(grant), gives_all)) return grant.role;
  return everybody;
}

uint64_t effective_owner(const Access& grants, uint64_t object) {
  const uint64_t owner = grants.owner_of(object);
  return owner == everybody && (object == the_database || object == public_schema) ? database_owner(grants) : owner;
}

Rightset implicit_rights(const Access& grants, uint64_t scope) {
  if (scope != the_database && scope != public_schema) return 0;
  const Rightset at_first = scope == the_database ? Right::connect | Right::temporary : static_cast<Rightset>(Right::usage);
  return at_first & ~revoked_from(grants, scope, everybody);
}

Rightset rights_on_all_schemas(const Grant& grant) {
  for (const GrantSource& source : grantors_of(grant))
    if (source.grantor == GrantSource::unknown) return source.rights & (Right::create | Right::usage);
  return 0;
}

std::vector<Grant> grants_on_scope(const Access& grants, uint64_t scope) {
  const Rightset possible = scope == the_database ? database_rights : schema_rights;
  Access merged;
  for (const Grant& grant : grants.grants) {
    if (grant.object == scope) {
      for (const GrantSource& source : grantors_of(grant))
        add_grant(merged, {scope, all_columns, grant.role, source.rights & possible, source.grantable & possible},
                  source.grantor);
    } else if (grant.object == the_database) {
      const Rightset kept = rights_on_all_schemas(grant) & ~revoked_from(grants, scope, grant.role);
      add_grant(merged, {scope, all_columns, grant.role, kept}, GrantSource::owner);
    }
  }
  erase_empty_grants(merged);
  return std::move(merged.grants);
}

void note_revocation(Access& access, Revocation revoked) {
  if (revoked.object == the_database) revoked.rights &= revoked.role == everybody ? Right::connect | Right::temporary : 0;
  const auto key = [](const Revocation& one) { return std::pair{one.object, one.role}; };
  const auto known = std::ranges::find(access.revocations, key(revoked), key);
  if (known != access.revocations.end()) known->rights |= revoked.rights;
  else if (revoked.rights != 0) access.revocations.push_back(revoked);
}

void renumber_objects(Access& access, const std::function<std::optional<uint64_t>(uint64_t)>& new_id) {
  const auto renumber = [&](auto& entries, auto id) {
    std::erase_if(entries, [&](const auto& entry) { return !new_id(std::invoke(id, entry)); });
    for (auto& entry : entries) std::invoke(id, entry) = *new_id(std::invoke(id, entry));
  };
  renumber(access.grants, &Grant::object);
  renumber(access.owners, &Owner::object);
  renumber(access.defaults, &DefaultGrant::schema);
  renumber(access.revocations, &Revocation::object);
  renumber(access.policies, &PolicyRoles::policy);
  renumber(access.audited, std::identity{});
  renumber(access.invoker_views, std::identity{});
}

}  // namespace ddb::sql
