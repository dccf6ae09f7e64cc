#include "sql/catalog/stored_access.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <utility>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::sql {

namespace {

// On disk: never change.
constexpr const char* whole_access_key = "schema/access";
constexpr const char* split_access_prefix = "schema/access/";
constexpr const char* common_access_key = "schema/access/common";
constexpr const char* role_key_prefix = "schema/access/role/";
constexpr const char* rights_key_prefix = "schema/access/rights/";
constexpr uint64_t rights_page_ids = 64;

constexpr size_t whole_access_parts_max = 64;
constexpr size_t converted_access_parts_max = 12'000;  // must fit one transaction of the oracle

using AccessParts = std::map<Bytes, Access>;  // by metadata key

static_assert(Access::fields().size == 11, "split_access() and joined_access() must handle a new field");

AccessParts split_access(const Access& all) {
  std::map<std::pair<uint64_t, uint64_t>, Access> pages;
  const auto page = [&](uint64_t role, uint64_t object) -> Access& { return pages[{role, object / rights_page_ids}]; };
  for (const Grant& one : all.grants) page(one.role, one.object).grants.push_back(one);
  for (const Owner& one : all.owners) page(one.role, one.object).owners.push_back(one);
  for (const DefaultGrant& one : all.defaults) page(one.role, one.schema).defaults.push_back(one);
  for (const Revocation& one : all.revocations) page(one.role, one.object).revocations.push_back(one);
  for (const PolicyRoles& one : all.policies) page(everybody, one.policy).policies.push_back(one);

  AccessParts parts;
  parts[common_access_key] = {.next_role = all.next_role,
                              .secret = all.secret,
                              .audited = all.audited,
                              .invoker_views = all.invoker_views,
                              .size_limit = all.size_limit};
  for (const Role& role : all.roles) parts[role_key_prefix + proto::meta_id(role.id)].roles.push_back(role);
  for (auto& [id, rights] : pages)
    parts[rights_key_prefix + proto::meta_id(id.first) + "/" + proto::meta_id(id.second)] = std::move(rights);
  return parts;
}

std::shared_ptr<const Access> joined_access(AccessParts parts) {
  Access all;
  for (Access& part : parts | std::views::values) {
    const auto append = [&](auto... lists) { (std::ranges::move(part.*lists, std::back_inserter(all.*lists)), ...); };
    all.next_role = std::max(all.next_role, part.next_role);
    all.size_limit = std::max(all.size_limit, part.size_limit);
    append(&Access::secret, &Access::roles, &Access::grants, &Access::owners, &Access::defaults, &Access::audited,
           &Access::revocations, &Access::invoker_views, &Access::policies);
  }
  return std::make_shared<const Access>(std::move(all));
}

AccessParts access_parts(const StoredAccess& stored) {
  if (!stored.access) return {};
  return stored.is_split ? split_access(*stored.access) : AccessParts{{whole_access_key, *stored.access}};
}

}  // namespace

const std::shared_ptr<const Access>& access_of(const Schema& schema) {
  static const auto none = std::make_shared<const Access>();
  return schema.access ? schema.access : none;
}

bool set_access(Schema& schema, Access access) {
  if (access == *access_of(schema)) return false;
  schema.access = std::make_shared<const Access>(std::move(access));
  return true;
}

bool is_access_key(BytesView key) { return key == whole_access_key || key.starts_with(split_access_prefix); }

Result<bool> is_access_split(env::Meta& meta) {
  const auto found = meta.range(common_access_key, {});
  return found ? Result<bool>{!found->entries.empty()} : std::unexpected(found.error());
}

Result<StoredAccess> changed_access(const StoredAccess& before, std::span<const env::MetaOp> changes) {
  if (changes.empty()) return before;
  AccessParts parts = access_parts(before);
  for (const env::MetaOp& change : changes) {
    parts.erase(change.key);
    if (!change.value) continue;
    auto part = codec::decode<Access>(*change.value);
    if (!part) return fail(Code::bad_data, "metadata key " + change.key + " does not hold what it should");
    parts.emplace(change.key, *std::move(part));
  }
  if (parts.empty()) return StoredAccess{};
  const bool is_split = !parts.contains(whole_access_key);
  if (is_split ? !parts.contains(common_access_key) : parts.size() > 1)
    return fail(Code::bad_data, Bytes{"the metadata keys under "} + whole_access_key + " do not belong together");
  return StoredAccess{joined_access(std::move(parts)), is_split};
}

std::vector<env::MetaOp> access_changes(const StoredAccess& before, const StoredAccess& after) {
  if (before.access == after.access && before.is_split == after.is_split) return {};
  std::vector<env::MetaOp> changes;
  AccessParts left = access_parts(before);
  for (const auto& [key, part] : access_parts(after))
    if (const auto old = left.extract(key); !old || old.mapped() != part) changes.push_back({key, codec::encode(part), {}, {}});
  for (const Bytes& key : left | std::views::keys) changes.push_back({key, std::nullopt, {}, {}});
  return changes;
}

bool should_split_access(const Schema& before, const Schema& after) {
  if (!after.access || after.access == before.access) return false;
  const bool is_main = after.next_id >> codec::database_id_bits == 0;
  if (!is_main && !after.access->roles.empty()) return false;  // ddb-status looks for stray roles in the whole form
  return split_access(*after.access).size() > whole_access_parts_max &&
         (!before.access || split_access(*before.access).size() <= converted_access_parts_max);
}

std::shared_ptr<const Access> in_split_order(const Access& access) { return joined_access(split_access(access)); }

bool same_access(const Schema& a, const Schema& b) {
  if (a.access == b.access) return true;
  return a.access && b.access && (*a.access == *b.access || split_access(*a.access) == split_access(*b.access));
}

}  // namespace ddb::sql
