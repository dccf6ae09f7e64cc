#include "sql/access/rights.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace ddb::sql {

std::optional<Rights> Rights::of(const Access& roles, std::shared_ptr<const Access> grants, uint64_t role) {
  const Role* const self = roles.find(role);
  if (self == nullptr) return std::nullopt;
  Rights rights;
  rights.role_ = role;
  if (self->superuser) return rights;
  rights.grants_ = std::move(grants);
  rights.bypasses_policies_ = self->bypasses_policies;
  rights.acts_as_ = {everybody};
  std::vector<uint64_t> next{role};
  while (!next.empty()) {
    const uint64_t one = next.back();
    next.pop_back();
    const Role* const known = roles.find(one);
    if (known == nullptr || !rights.acts_as_.insert(one).second || !known->inherits) continue;
    for (const Membership& membership : known->member_of) next.push_back(membership.role);
  }
  return rights;
}

bool Rights::owns(uint64_t object) const {
  if (everything() || own_.contains(object)) return true;
  const uint64_t owner = grants_->owner_of(object);
  return owner != everybody && acts_as_.contains(owner);
}

template <class Fits>
bool Rights::granted(uint64_t object, Fits fits) const {
  return std::ranges::any_of(grants_->grants, [&](const Grant& grant) {
    return grant.object == object && acts_as_.contains(grant.role) && fits(grant);
  });
}

bool Rights::may(Right right, uint64_t object, uint32_t column) const {
  return owns(object) || granted(object, [&](const Grant& grant) {
           return has(grant.rights, right) && (grant.column == all_columns || grant.column == column);
         });
}

bool is_restricted(const Access& grants, uint64_t function) {
  return std::ranges::any_of(
      grants.grants, [&](const Grant& grant) { return grant.object == function && has(grant.rights, Right::restricted); });
}

bool Rights::may_execute(uint64_t function) const {
  return everything() || !is_restricted(*grants_, function) || may(Right::execute, function);
}

bool Rights::may_some(Right right, uint64_t object) const {
  return owns(object) || granted(object, [&](const Grant& grant) { return has(grant.rights, right); });
}

bool Rights::sees(uint64_t object) const {
  return owns(object) || granted(object, [](const Grant& grant) { return grant.rights != 0; });
}

bool Rights::may_grant(Rightset rights, uint64_t object, uint32_t column) const {
  if (owns(object)) return true;
  Rightset left = rights;
  for (const Grant& grant : grants_->grants)
    if (grant.object == object && acts_as_.contains(grant.role) && (grant.column == all_columns || grant.column == column))
      left &= ~grant.grantable;
  return left == 0;
}

}  // namespace ddb::sql
