// The roles and rights as one transaction has changed them, which nobody else sees before it commits.
//
// SE19. A transaction binds each change to ids when it runs, and sees the newest committed roles and rights with its own changes on
//       top. Its commit applies the same edits to the version that it replaces. So a later rename cannot redirect a GRANT, and no
//       commit brings back what another transaction has revoked meanwhile.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sql/access/edits.hpp"
#include "sql/access/role_store.hpp"
#include "sql/catalog/catalog.hpp"

namespace ddb::sql {

/// Not thread-safe. Calls that return a Result may suspend the caller, and fail with the errors of env::Meta and apply_change().
class AccessDraft {
 public:
  /// `home`: the session's database. `open_main` opens the one that has the roles. `is_strict`: as in SessionOptions.
  AccessDraft(Catalog& home, std::function<Result<Catalog*>()> open_main, std::function<bool()> is_strict)
      : home_{home}, open_main_{std::move(open_main)}, is_strict_{std::move(is_strict)} {}

  /// Returns a database's rights of this moment (SE10), with the transaction's changes. Never nullptr.
  Result<std::shared_ptr<const Access>> of(Catalog& database) { return steps_.empty() ? database.access() : renewed(database); }
  /// The same for the main database.
  Result<std::shared_ptr<const Access>> roles();
  /// As roles(), without waiting. nullptr: the committed ones hold.
  std::shared_ptr<const Access> changed_roles();
  /// Returns a schema of the session's database with the transaction's rights, and with its names of roles in the policies.
  std::shared_ptr<const Schema> shown(std::shared_ptr<const Schema> schema);

  /// On an error nothing has changed. Even without edits, the database then takes part in the commit.
  Result<void> add(std::shared_ptr<Catalog> database, AccessChange change);
  /// Returns what a definition in the session's database implies: the owner and default privileges of new objects, and the roles
  /// of new policies.
  Result<AccessChange> implied_by(const Schema& before, const Schema& after, const Access& grants, uint64_t maker);
  /// Returns what depends on a role in the databases that the transaction has not changed, other than the session's.
  Result<std::vector<RoleDependents>> dependents_elsewhere(const Role& role, bool fences = false);
  /// Whether privileges in a database keep a role from being dropped: in the session's own, and in all for a strict client.
  bool counts_privileges(const Catalog* database) const { return database == &home_ || (is_strict_ && is_strict_()); }
  /// SE20, once the commit is announced. 2BP01: another database needs a role that the transaction drops.
  Result<void> check_dropped_roles();
  bool drops_roles() const;
  /// SE20, for a change that is published without a transaction. 42704: a role that it uses is gone.
  Result<void> check_roles_exist(const Catalog& database, const AccessChange& change);

  bool empty() const { return steps_.empty(); }
  /// A point to come back to; zero is the beginning.
  size_t mark() const { return steps_.size(); }
  void undo_to(size_t mark);

  /// The databases that it changes, other than the session's.
  std::vector<std::shared_ptr<Catalog>> other_databases() const;
  /// The roles that it has renamed or dropped, in order.
  std::vector<access_edit::ReplaceRole> former_names() const;
  /// What it does to the settings that sessions begin with. `all_roles`: as it leaves them.
  std::vector<DefaultsEdit> defaults_edits(const Access& all_roles) const;
  /// Applies its changes to the version that the commit of `draft` is about to publish. 42704, 2BP01, conflict: others have
  /// meanwhile dropped a role that it uses, used one that it drops, or replaced an object that it names.
  Result<void> complete(Catalog& database, Draft& draft, Schema& after);

 private:
  struct Step {
    std::shared_ptr<Catalog> database;
    AccessChange change;
  };
  template <class Value>
  struct Overlay {
    std::shared_ptr<const Value> base, changed;
  };

  Result<std::shared_ptr<const Access>> renewed(Catalog& database);
  Result<std::shared_ptr<const Access>> on_top_of(Catalog& database, const std::shared_ptr<const Access>& base);
  Result<void> check_roles(Catalog& database, const Schema& after, const Access& grants, const Access& all_roles);

  Catalog& home_;
  const std::function<Result<Catalog*>()> open_main_;
  const std::function<bool()> is_strict_;
  Catalog* main_ = nullptr;  // once roles() has opened it
  std::vector<Step> steps_;
  std::map<Catalog*, Overlay<Access>> overlays_;
  Overlay<Schema> shown_;
};

/// For AccessDraft::add(): a database that outlives the session.
inline std::shared_ptr<Catalog> borrowed(Catalog& database) { return {std::shared_ptr<void>{}, &database}; }

}  // namespace ddb::sql
