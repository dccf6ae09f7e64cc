// What a role may do: of its own, as a member of others, and as one of everybody (SE9).
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// All rights that such objects can have.
Rightset rights_of_kind(DefaultsOn kind);

/// "permission denied for table t", and what is missing.
Error denied(std::string_view kind, std::string_view name, Right right);
Error no_such_role(const std::string& name);
Error duplicate_role(const std::string& name);

/// Returns Grant::column for a column of a table or view; that of a view is its place, from 1. all_columns: there is none.
uint32_t granted_column_id(const Schema& schema, uint64_t relation, std::string_view column);

/// Not everybody may call this function.
bool is_restricted(const Access& grants, uint64_t function);

/// The roles that have turned checks off in a session (SE17). nullopt: the checks are on.
struct Waivers {
  std::optional<uint64_t> foreign_keys{};
  std::optional<uint64_t> triggers{};

  /// False: nothing is off, or only by sessions without a role.
  bool need_rights() const { return foreign_keys.value_or(everybody) != everybody || triggers.value_or(everybody) != everybody; }
  bool operator==(const Waivers&) const = default;
};

class Rights {
 public:
  /// `roles`: of the main database; `grants`: of the one that is worked in. nullopt: there is no such role.
  static std::optional<Rights> of(const Access& roles, std::shared_ptr<const Access> grants, uint64_t role);
  /// Like of(), but both may be nullptr. A session without a role may do everything, and a dropped role what PUBLIC may.
  static Rights of_session(const Access* roles, std::shared_ptr<const Access> grants, uint64_t role);
  /// Of somebody who may do everything.
  Rights() = default;
  bool operator==(const Rights&) const = default;

  bool everything() const { return grants_ == nullptr; }
  bool bypasses_policies() const { return everything() || bypasses_policies_; }
  /// Makes FORCE ROW LEVEL SECURITY count for nothing.
  void lift_force() { lifts_force_ = true; }
  /// Whether policies decide which rows of the table the role gets.
  bool has_policies(const Schema& schema, const Table& table) const;
  uint64_t role() const { return role_; }
  /// It is that role, or a member of it that has its rights.
  bool acts_as(uint64_t role) const { return everything() || acts_as_.contains(role); }
  /// The roles that acts_as() holds for, unless it may do everything.
  const std::set<uint64_t>& groups() const { return acts_as_; }
  /// It may alter and drop the object, and grant all rights on it. It has these itself, unless they were revoked.
  bool owns(uint64_t object) const;
  /// `column`: all_columns asks for the whole object.
  bool may(Right right, uint64_t object, uint32_t column = all_columns) const;
  bool may_execute(uint64_t function) const;
  /// A right on a schema or the database by PostgreSQL's rules, as has_schema_privilege() reports it.
  bool holds(Right right, uint64_t scope) const;
  /// Like holds(), with ddb's leniency where no REVOKE forbids it: USAGE needs no grant, and CREATE on the database is also
  /// one on public (SE18).
  bool may_in(Right right, uint64_t scope) const;
  /// On the object, or some column of it.
  bool may_some(Right right, uint64_t object) const;
  /// Anything at all: else it does not even see that there is such a table.
  bool sees(uint64_t object) const;
  /// And pass it on.
  bool may_grant(Rightset rights, uint64_t object, uint32_t column = all_columns) const;

 private:
  template <class Fits>
  bool granted(uint64_t object, Fits fits) const;
  bool is_revoked(Right right, uint64_t scope) const;
  bool has_on_all_data(Right right) const;

  std::shared_ptr<const Access> grants_;
  uint64_t role_ = everybody;
  bool bypasses_policies_ = false;
  bool lifts_force_ = false;
  std::set<uint64_t> acts_as_;
};

}  // namespace ddb::sql
