// Two changes of one schema, made apart, as one.
#pragma once

#include <cstdint>
#include <set>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/stated_identities.hpp"

namespace ddb::sql {

SchemaChanges difference(const Schema& before, const Schema& after);

/// `schema` with `changes`, which were made of it.
Schema changed(Schema schema, const SchemaChanges& changes, const StatedIdentities& stated = {});

/// Ids of tables that are another for who reads or writes them, be it for a trigger, or a foreign key of another table.
std::set<uint64_t> changed_for_users(const Schema& before, const Schema& after);

/// `changes`, which were made of `base`, done to `now`, which others have made of it meanwhile: the version after `now`.
/// conflict: others have changed the same object. Whether names still are unique, and what is referred to still there, is for SQLite
/// to say (ShadowCatalog::open).
Result<Schema> merge(const Schema& base, const SchemaChanges& changes, const Schema& now);

}  // namespace ddb::sql
