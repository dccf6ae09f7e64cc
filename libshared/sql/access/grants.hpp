// Adds and revokes grants, and keeps track of who has passed a right on to whom (SE16).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "sql/access/rights.hpp"

namespace ddb::sql {

/// Who has given which part of the grant. Never empty.
std::vector<GrantSource> grantors_of(const Grant& grant);

/// Adds the rights of `wanted` as given by `grantor`.
void add_grant(Access& access, const Grant& wanted, uint64_t grantor);
/// Divides `wanted` among the roles whose grant options `by` uses. Rights::may_grant() must hold.
std::vector<GrantSource> grantors_for(const Access& access, const Grant& wanted, const Rights& by);

/// Removes the rights and grant options of `unwanted`; those of a whole table also from its columns. With `grantors` it removes
/// only what these gave, or what has an unknown grantor.
void revoke_grant(Access& access, const Grant& unwanted, const std::optional<std::set<uint64_t>>& grantors);

/// Removes the rights on an object that no chain of grant options leads to from its owner. Returns whether there were any.
bool revoke_abandoned(Access& access, uint64_t object);

/// The owner of the database that has these grants; everybody: only superusers. Releases before 0.4.0 record no owner, but
/// grant it all rights on the database with the grant option.
uint64_t database_owner(const Access& grants);

/// The owner of any object. The database's owner has public, unless that was given to another role.
uint64_t effective_owner(const Access& grants, uint64_t object);

/// The rights that PUBLIC has without a grant: CONNECT and TEMPORARY on the database and USAGE on public, until they are revoked.
Rightset implicit_rights(const Access& grants, uint64_t scope);
/// Releases before 0.4.0 store a grant on any schema as one on the database. Returns that part of a grant on the database.
Rightset rights_on_all_schemas(const Grant& grant);
/// The grants on a schema or the database, one for each role, with rights_on_all_schemas() but without implicit_rights().
std::vector<Grant> grants_on_scope(const Access& grants, uint64_t scope);
/// Records a REVOKE on a schema or the database, unless removing the grant is enough (SE18).
void note_revocation(Access& access, Revocation revoked);

/// Gives each object the id that `new_id` returns, or forgets all about it for nullopt. Public and the database are objects too.
void renumber_objects(Access& access, const std::function<std::optional<uint64_t>(uint64_t)>& new_id);

}  // namespace ddb::sql
