#include "sql/access/access_draft.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "base/assert.hpp"
#include "sql/access/binder.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/policy_roles.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/draft.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/parse/leniency.hpp"

namespace ddb::sql {

namespace {

bool has_record(const Schema& schema, uint64_t id) {
  return schema.tables.contains(id) || schema.objects().contains(id) || schema.triggers.contains(id) ||
         schema.policies.contains(id);
}

bool has_column_of(const Grant& grant, const Schema& schema) {
  return grant.column != all_columns && schema.tables.contains(grant.object) &&
         schema.tables.at(grant.object).column(grant.column) != nullptr;
}

/// A rebuilt table has another id, so a REVOKE on the former one would be lost.
Result<void> check_not_replaced(const AccessChange& change, const Draft& draft, const Schema& after) {
  for (const auto& [id, name] : change.objects) {
    const bool is_dropped_here = draft.owns(id) || (has_record(draft.base(), id) && !has_record(*draft.schema(), id));
    if (has_record(after, id) || is_dropped_here) continue;
    if (const Table* const table = after.find_table(name); table != nullptr || after.find_object(name) != nullptr)
      return fail(Code::conflict, "another transaction has replaced " + (table != nullptr ? "table " + name : name),
                  "restart the transaction");
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<const Access>> AccessDraft::roles() {
  const auto main = open_main_();
  if (!main) return std::unexpected(main.error());
  main_ = *main;
  return of(*main_);
}

Result<std::shared_ptr<const Access>> AccessDraft::renewed(Catalog& database) {
  const auto committed = database.access();
  return committed ? on_top_of(database, *committed) : committed;
}

Result<std::shared_ptr<const Access>> AccessDraft::on_top_of(Catalog& database, const std::shared_ptr<const Access>& base) {
  Overlay<Access>& overlay = overlays_[&database];
  if (overlay.base == base) return overlay.changed;
  std::shared_ptr<Access> changed;
  for (const Step& step : steps_) {
    if (step.database.get() != &database) continue;
    if (!changed) changed = std::make_shared<Access>(*base);
    if (auto done = apply_change(step.change, *changed); !done) return std::unexpected(done.error());
  }
  overlay = {base, changed ? changed : base};
  return overlay.changed;
}

/// After a conflict the transaction cannot commit, and hears so when it next needs a right.
std::shared_ptr<const Access> AccessDraft::changed_roles() {
  return steps_.empty() || main_ == nullptr ? nullptr : on_top_of(*main_, access_of(*main_->schema())).value_or(nullptr);
}

std::shared_ptr<const Schema> AccessDraft::shown(std::shared_ptr<const Schema> schema) {
  if (steps_.empty()) return schema;
  if (shown_.base == schema) return shown_.changed;
  Schema own = *schema;
  const auto grants = on_top_of(home_, access_of(*home_.schema())).value_or(access_of(own));
  if (own.access || *grants != Access{}) own.access = grants;
  if (const auto renamed = grants->policies.empty() ? nullptr : changed_roles()) print_policy_roles(own, *grants, *renamed);
  shown_ = {std::move(schema), sealed(std::move(own))};
  return shown_.changed;
}

Result<void> AccessDraft::add(std::shared_ptr<Catalog> database, AccessChange change) {
  const auto before = renewed(*database);
  if (!before) return std::unexpected(before.error());
  auto after = std::make_shared<Access>(**before);
  if (auto done = apply_change(change, *after); !done) return overlays_.clear(), done;
  overlays_.at(database.get()).changed = std::move(after);
  shown_ = {};
  steps_.push_back({std::move(database), std::move(change)});
  return {};
}

void AccessDraft::undo_to(size_t mark) {
  if (mark >= steps_.size()) return;
  steps_.resize(mark);
  overlays_.clear();
  shown_ = {};
}

/// Most programs in another database name no role, and so never open the main one.
Result<AccessChange> AccessDraft::implied_by(const Schema& before, const Schema& after, const Access& grants, uint64_t maker) {
  AccessChange change = bind_new_objects(before, after, grants, maker);
  for (const Grant& grant : grants.grants)
    if (has_column_of(grant, before) && after.tables.contains(grant.object) && !has_column_of(grant, after))
      change.edits.emplace_back(access_edit::Take{grant});
  const bool may_bind = after.policies.size() > before.policies.size() && !policies_for_roles(after).empty();
  if (maker == everybody && !may_bind) return change;
  const auto all = roles();
  if (!all) return std::unexpected(all.error());
  if (const Role* const owner = (*all)->find(maker)) change.roles.emplace(maker, owner->name);
  if (may_bind) bind_policies(after, grants, **all, change);
  return change;
}

std::vector<std::shared_ptr<Catalog>> AccessDraft::other_databases() const {
  std::vector<std::shared_ptr<Catalog>> all;
  for (const Step& step : steps_)
    if (step.database.get() != &home_ && std::ranges::count(all, step.database) == 0) all.push_back(step.database);
  return all;
}

std::vector<access_edit::ReplaceRole> AccessDraft::former_names() const {
  std::vector<access_edit::ReplaceRole> all;
  for (const Step& step : steps_) {
    for (const access_edit::Edit& edit : step.change.edits) {
      const auto* const role = std::get_if<access_edit::ReplaceRole>(&edit);
      if (role != nullptr && role->ends_name()) all.push_back(*role);
    }
  }
  return all;
}

std::vector<DefaultsEdit> AccessDraft::defaults_edits(const Access& all_roles) const {
  using Verb = DefaultsEdit::Verb;
  std::vector<DefaultsEdit> all;
  for (const access_edit::ReplaceRole& role : former_names())
    all.push_back({.verb = role.after ? Verb::rename_role : Verb::drop_role,
                   .role = {role.before->name, role.before->id},
                   .name = role.after ? role.after->name : ""});
  for (const Step& step : steps_) {
    for (DefaultsEdit edit : step.change.defaults) {
      const Role* const role = all_roles.find(edit.role.id);
      if (role != nullptr) edit.role.name = role->name;
      if (role != nullptr || edit.role.id == everybody) all.push_back(std::move(edit));
    }
  }
  return all;
}

Result<std::vector<RoleDependents>> AccessDraft::dependents_elsewhere(const Role& role, bool fences) {
  DDB_ASSERT(main_ != nullptr);
  std::set<uint64_t> skipped{home_.number()};
  for (const auto& database : other_databases()) skipped.insert(database->number());
  return stored_dependents_of(role, main_->meta(), {std::move(skipped), counts_privileges(nullptr), fences});
}

bool AccessDraft::drops_roles() const {
  return std::ranges::any_of(former_names(), [](const access_edit::ReplaceRole& role) { return !role.after; });
}

Result<void> AccessDraft::check_dropped_roles() {
  for (const access_edit::ReplaceRole& role : former_names()) {
    if (role.after) continue;
    if (const Strictness strictness = Strictness::of(is_strict_);
        strictness.is_of_client() && !strictness.forbids(Leniency::dropped_role)) {
      const auto passed = stored_dependents_of(*role.before, main_->meta(), {{home_.number()}, true, false});
      if (passed && !passed->empty()) strictness.note(Leniency::dropped_role);
    }
    const auto found = dependents_elsewhere(*role.before, true);
    if (!found) return std::unexpected(found.error());
    if (!found->empty()) return check_unused(*role.before, found->front());
  }
  return {};
}

Result<void> AccessDraft::check_roles_exist(const Catalog& database, const AccessChange& change) {
  if (main_ == nullptr || main_ == &database || change.roles.empty()) return {};
  const auto newest = main_->newest_schema();
  if (!newest) return std::unexpected(newest.error());
  for (const auto& [id, name] : change.roles)
    if (access_of(**newest)->find(id) == nullptr) return std::unexpected(no_such_role(name));
  return {};
}

Result<void> AccessDraft::check_roles(Catalog& database, const Schema& after, const Access& grants, const Access& all_roles) {
  std::set<uint64_t> dropped;
  for (const access_edit::ReplaceRole& role : former_names()) {
    if (role.after) continue;
    dropped.insert(role.before->id);
    const RoleDependents found = dependents_of(*role.before, after, grants, counts_privileges(&database));
    if (auto unused = check_unused(*role.before, found); !unused) return unused;
  }
  for (const Step& step : steps_)
    for (const auto& [id, name] : step.change.roles)
      if (all_roles.find(id) == nullptr && !dropped.contains(id)) return std::unexpected(no_such_role(name));
  return {};
}

Result<void> AccessDraft::complete(Catalog& database, Draft& draft, Schema& after) {
  for (const Step& step : steps_)
    if (auto same = step.database.get() == &database ? check_not_replaced(step.change, draft, after) : Result<void>{}; !same)
      return same;
  const auto changed = on_top_of(database, access_of(after));
  if (!changed) return std::unexpected(changed.error());
  Access grants = **changed;
  renumber_objects(grants,
                   [&](uint64_t id) { return draft.owns(id) && !has_record(after, id) ? std::nullopt : std::optional{id}; });
  std::erase_if(grants.policies, [&](const PolicyRoles& one) { return !after.policies.contains(one.policy); });
  if (main_ != nullptr) {
    const auto newest = main_ == &database ? nullptr : main_->newest_schema();
    if (!newest) return std::unexpected(newest.error());
    const auto all = *newest ? on_top_of(*main_, access_of(**newest)) : changed;
    if (!all) return std::unexpected(all.error());
    if (auto valid = check_roles(database, after, grants, **all); !valid) return valid;
    print_policy_roles(after, grants, **all);
    if (main_ == &database) draft.ticket().record.defaults = defaults_edits(**all);
  }
  set_access(after, std::move(grants));
  return {};
}

}  // namespace ddb::sql
