#include "sql/access/policy_roles.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql {

namespace {

/// As PolicyRoles::roles.
std::vector<uint64_t> bound_roles_of(const Policy& policy, const Access& grants) {
  const auto found = std::ranges::find(grants.policies, policy.id, &PolicyRoles::policy);
  if (found != grants.policies.end() && found->roles.size() == policy.roles.size()) return found->roles;
  return std::vector<uint64_t>(policy.roles.size(), everybody);
}

}  // namespace

std::vector<Policy> policies_for_roles(const Schema& schema) {
  std::vector<Policy> out;
  for (const auto& [id, policy] : schema.policies)
    if (!policy.is_switch() && policy.roles.front() != "public") out.push_back(policy);
  return out;
}

std::vector<std::optional<uint64_t>> role_ids_of(const Policy& policy, const Access& grants, const Access& roles) {
  std::vector<std::optional<uint64_t>> ids;
  for (const uint64_t bound : bound_roles_of(policy, grants)) {
    const std::string& name = policy.roles[ids.size()];
    if (bound != everybody || name == "public") ids.emplace_back(bound);
    else if (const Role* const role = roles.find(name)) ids.emplace_back(role->id);
    else ids.emplace_back();
  }
  return ids;
}

void bind_policies(const Schema& schema, const Access& grants, const Access& roles, AccessChange& out) {
  for (const Policy& policy : policies_for_roles(schema)) {
    const std::vector<uint64_t> before = bound_roles_of(policy, grants);
    PolicyRoles bound{policy.id, before};
    for (size_t i = 0; i < before.size(); ++i) {
      const Role* const role = before[i] == everybody ? roles.find(policy.roles[i]) : nullptr;
      if (role == nullptr) continue;
      bound.roles[i] = role->id;
      out.roles.emplace(role->id, role->name);
    }
    if (bound.roles != before) out.edits.emplace_back(std::move(bound));
  }
}

void print_policy_roles(Schema& schema, const Access& grants, const Access& roles) {
  for (const Policy& policy : policies_for_roles(schema)) {
    const std::vector<uint64_t> ids = bound_roles_of(policy, grants);
    for (size_t i = 0; i < ids.size(); ++i)
      if (const Role* const role = roles.find(ids[i])) schema.policies.at(policy.id).roles[i] = role->name;
  }
}

}  // namespace ddb::sql
