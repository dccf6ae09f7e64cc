#include "backup/rights.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "sql/access/owners.hpp"
#include "sql/access/scopes.hpp"

namespace ddb::backup {

sql::Access rights_on(const sql::Access& all, const std::function<bool(uint64_t object)>& is_wanted) {
  sql::Access some;
  std::ranges::copy_if(all.grants, std::back_inserter(some.grants), is_wanted, &sql::Grant::object);
  std::ranges::copy_if(all.owners, std::back_inserter(some.owners), is_wanted, &sql::Owner::object);
  std::ranges::copy_if(all.audited, std::back_inserter(some.audited), is_wanted);
  std::ranges::copy_if(all.invoker_views, std::back_inserter(some.invoker_views), is_wanted);
  std::ranges::copy_if(all.revocations, std::back_inserter(some.revocations), is_wanted, &sql::Revocation::object);
  std::ranges::copy_if(all.defaults, std::back_inserter(some.defaults), is_wanted, &sql::DefaultGrant::schema);
  return some;
}

std::optional<uint64_t> RoleMap::present_id(uint64_t saved) {
  if (saved == sql::everybody) return saved;
  const sql::Role* const was = saved_.find(saved);
  if (was == nullptr) return std::nullopt;
  if (const sql::Role* const is = present_.find(was->name)) return is->id;
  lacking_.insert(was->name);
  return std::nullopt;
}

std::vector<std::string> RoleMap::warnings() const {
  constexpr size_t told_max = 20;
  std::vector<std::string> lines;
  if (!lacking_.empty())
    lines.push_back(fmt::format(
        "the cluster has no role {}: its rights are left out, and superusers get what it owned, unless that acts as its owner",
        fmt::join(lacking_, ", no role ")));
  if (!orphans_.empty())
    lines.push_back(fmt::format("no owner to act as for {}{}: use ALTER ... OWNER TO, or create the role and restore again",
                                fmt::join(std::span{orphans_}.first(std::min(orphans_.size(), told_max)), ", "),
                                orphans_.size() > told_max ? fmt::format(" and {} more", orphans_.size() - told_max) : ""));
  return lines;
}

void RoleMap::copy_rights(const sql::Access& from, const sql::Schema& schema, sql::Access& to) {
  for (const sql::Owner& owner : from.owners) {
    const auto role = present_id(owner.role);
    const sql::Role* const was = saved_.find(owner.role);
    const bool is_orphan = !role && (was == nullptr || !was->superuser) && sql::acts_as_owner(schema, owner.object);
    if (role) to.owners.push_back({owner.object, *role, owner.revoked});
    else if (is_orphan || was == nullptr) to.owners.push_back({owner.object, owner.role | sql::missing_owner});
    if (!is_orphan) continue;
    std::string name = sql::describe_object(schema, owner.object);  // the same for a materialized view and its query
    if (std::ranges::count(orphans_, name) == 0) orphans_.push_back(std::move(name));
  }
  for (const sql::Grant& grant : from.grants) {
    const auto role = present_id(grant.role);
    if (!role) continue;
    sql::Grant& copy = to.grants.emplace_back(grant);
    copy.role = *role;
    for (sql::GrantSource& source : copy.sources) {
      // With an unknown grantor, a grant on the database would hold for all its schemas.
      const bool would_widen = grant.object == sql::the_database && source.grantor != sql::GrantSource::unknown;
      source.grantor = present_id(source.grantor).value_or(would_widen ? sql::GrantSource::owner : sql::GrantSource::unknown);
    }
  }
  for (const sql::DefaultGrant& grant : from.defaults) {
    const auto maker = present_id(grant.maker), role = present_id(grant.role);
    if (maker && role)
      to.defaults.push_back(
          {*maker, grant.sequences, *role, grant.rights, grant.grantable, grant.on, grant.schema, grant.revoked});
  }
  for (const sql::Revocation& one : from.revocations) {
    if (const auto role = present_id(one.role)) to.revocations.push_back({one.object, *role, one.rights});
  }
  to.invoker_views.insert(to.invoker_views.end(), from.invoker_views.begin(), from.invoker_views.end());
  if (from.size_limit != 0) to.size_limit = from.size_limit;
  to.audited.insert(to.audited.end(), from.audited.begin(), from.audited.end());
}

}  // namespace ddb::backup
