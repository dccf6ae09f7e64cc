#include "backup/rights.hpp"

namespace ddb::backup {

std::optional<uint64_t> RoleMap::present_id(uint64_t saved) {
  if (saved == sql::everybody) return saved;
  const sql::Role* const was = saved_.find(saved);
  if (was == nullptr) return std::nullopt;
  if (const sql::Role* const is = present_.find(was->name)) return is->id;
  lacking_.insert(was->name);
  return std::nullopt;
}

void RoleMap::copy_rights(const sql::Access& from, sql::Access& to) {
  // The objects of a dropped role get an id that no role reaches. Without an owner, its views and functions would have all rights.
  constexpr uint64_t dropped_role_bit = sql::predefined::read_all_data / 2;
  for (const sql::Owner& owner : from.owners) {
    if (const auto role = present_id(owner.role)) to.owners.push_back({owner.object, *role, owner.revoked});
    else if (saved_.find(owner.role) == nullptr) to.owners.push_back({owner.object, owner.role | dropped_role_bit});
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
