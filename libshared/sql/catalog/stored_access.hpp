// The roles and rights of a database as metadata keys. Each value is an Access, and the database has their sum.
//
//   whole   schema/access                       everything; all releases read this form
//   split   schema/access/common                what belongs to no role
//           schema/access/role/<role>           one role, with its memberships
//           schema/access/rights/<role>/<page>  what that role owns and was granted among 64 consecutive object ids
//
// A list is whole until it is large and the cluster is upgraded. From then on it stays split, and a change writes only its own keys.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "proto/schema_head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// SC11: an earlier program would find no roles in the split form, and let everybody in.
inline proto::SchemaLevel split_access_level() { return {14, "0.5.0"}; }
/// The cluster level that allows the split form (UP1).
constexpr uint32_t split_access_cluster_level = 9;

struct StoredAccess {
  std::shared_ptr<const Access> access;  // nullptr: the database has none
  bool is_split = false;
};

/// The schema's roles and rights, which may be empty. Never nullptr.
const std::shared_ptr<const Access>& access_of(const Schema& schema);
/// Keeps the pointer if nothing changes, and returns whether something does.
bool set_access(Schema& schema, Access access);

bool is_access_key(BytesView key);
/// If this holds for the main database, no gateway of an earlier release can log anybody in. Errors: of env::Meta.
Result<bool> is_access_split(env::Meta& meta);

/// Applies puts and deletions of single keys, for which is_access_key() holds. Errors: bad_data.
Result<StoredAccess> changed_access(const StoredAccess& before, std::span<const env::MetaOp> changes);
/// The puts and deletions that turn `before` into `after`.
std::vector<env::MetaOp> access_changes(const StoredAccess& before, const StoredAccess& after);

/// True if this change of a whole list should also split it.
bool should_split_access(const Schema& before, const Schema& after);

/// `access` as it is read from the split form, which orders its entries by role.
std::shared_ptr<const Access> in_split_order(const Access& access);
/// Ignores the order that the split form does not keep.
bool same_access(const Schema& a, const Schema& b);

}  // namespace ddb::sql
