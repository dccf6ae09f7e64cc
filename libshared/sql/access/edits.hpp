// Changes of roles and rights, by id. A transaction keeps them in order, and applies them to whatever others have committed (SE19).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/change/rebuild_table.hpp"
#include "sql/parse/access.hpp"

namespace ddb::sql {

namespace access_edit {

/// Creates, alters or drops a role. It ignores the memberships of both states.
struct ReplaceRole {
  std::optional<Role> before{};
  std::optional<Role> after{};
  Bytes secret{};  // for Access::secret, if that is empty

  /// Whether it renames or drops the role.
  bool ends_name() const { return before && (!after || after->name != before->name); }
};

struct SetMember {
  uint64_t member = 0;
  uint64_t group = 0;
  bool gives = true;
  bool option = false;  // gives the admin option too, or takes only that
};

struct Give {
  Grant grant{};
  uint64_t grantor = GrantSource::owner;
};

struct Take {
  Grant grant{};
  std::optional<std::set<uint64_t>> grantors{};  // as for revoke_grant()
  bool closes_scope = false;                     // it is recorded as a Revocation (SE18)
};

/// SE16: removes the rights that have lost their grant option. Unless it cascades, there must be none.
struct TakeAbandoned {
  uint64_t object = 0;
  bool is_scope = false;
  bool cascades = true;
};

/// Removes all grants and default privileges of a role.
struct TakeAll {
  uint64_t role = 0;
};

struct SetDefault {
  DefaultGrant grant{};
  bool gives = true;
};

/// The statement was allowed because of this owner, so the object must still have it.
struct ExpectOwner {
  uint64_t object = 0;
  uint64_t role = 0;
};

/// Adds an object to Access::audited or Access::invoker_views, or removes it.
struct SetListed {
  std::vector<uint64_t> Access::* list = nullptr;
  uint64_t object = 0;
  bool is_listed = true;
};

struct SetSizeLimit {
  uint64_t bytes = 0;
};

/// An Owner and PolicyRoles replace the stored ones. A Successor gets all that its predecessor had, and nothing else.
using Edit = std::variant<ReplaceRole, SetMember, Give, Take, TakeAbandoned, TakeAll, SetDefault, ExpectOwner, SetListed,
                          SetSizeLimit, Owner, PolicyRoles, Successor>;

}  // namespace access_edit

/// What one statement does to one database.
struct AccessChange {
  std::vector<access_edit::Edit> edits{};
  // The roles and objects that it names, by id, for the checks of the commit.
  std::map<uint64_t, std::string> roles{};
  std::map<uint64_t, std::string> objects{};
  std::vector<DefaultsEdit> defaults{};  // only in the main database; apply_change() ignores them
};

/// After an error `access` is to be thrown away. 42710, 0LP01, 2BP01: the result would be invalid. conflict: another transaction
/// has changed what the statement relied on.
Result<void> apply_change(const AccessChange& change, Access& access);

}  // namespace ddb::sql
