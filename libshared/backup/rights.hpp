// Owners and grants of restored objects, in a cluster that keeps its own roles.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// Returns the owners, grants and options of some objects.
sql::Access rights_on(const sql::Access& all, const std::function<bool(uint64_t object)>& is_wanted);

/// A role is the same one if it has the same name: ids differ between clusters, and for a role that was dropped and made again.
class RoleMap {
 public:
  /// The Access of the main databases, which have the roles. Borrows both.
  RoleMap(const sql::Access& saved, const sql::Access& present) : saved_{saved}, present_{present} {}

  /// Adds the owners, grants, default grants and audits of `from` to `to`, except those of roles that the cluster lacks. What such
  /// a role owned goes to superusers, unless it would then act with more rights than it had (SE22). `schema` has the objects.
  void copy_rights(const sql::Access& from, const sql::Schema& schema, sql::Access& to);
  /// Lines that tell the user what was left out.
  std::vector<std::string> warnings() const;

 private:
  std::optional<uint64_t> present_id(uint64_t saved);

  const sql::Access& saved_;
  const sql::Access& present_;
  std::set<std::string> lacking_;     // names of roles
  std::vector<std::string> orphans_;  // objects that cannot act
};

}  // namespace ddb::backup
