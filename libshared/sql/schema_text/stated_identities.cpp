#include "sql/schema_text/stated_identities.hpp"

#include <ranges>
#include <utility>

#include "sql/parse/head.hpp"

namespace ddb::sql {

namespace {

NameGroup name_group_of(ObjectKind kind) {
  if (kind == ObjectKind::trigger || kind == ObjectKind::rule) return NameGroup::triggers;
  return kind == ObjectKind::routine ? NameGroup::routines : NameGroup::relations;
}

}  // namespace

StatedIdentity StatedIdentity::of(std::string_view create, ObjectIdentity identity) {
  const std::vector<std::string> names = parse_statement(create).head.object;
  return {names.empty() ? "" : names.back(), std::move(identity)};
}

std::optional<ObjectIdentity> find_stated(const StatedIdentities& all, NameGroup group, std::string_view stored) {
  std::optional<ObjectIdentity> generated;
  for (const auto& [name, identity] : all | std::views::reverse) {
    if (name_group_of(identity.kind) != group || identity.schema == temporary_schema) continue;
    if (name == stored) return identity;
    if (!generated && group == NameGroup::relations && !identity.schema.empty())
      generated = named_after(name, identity.place(), stored);
  }
  return generated;
}

std::optional<ObjectIdentity> named_after(std::string_view owner, const ObjectPlace& place, std::string_view stored) {
  const std::string_view suffix = stored.starts_with(owner) ? stored.substr(owner.size()) : "";
  if ((!suffix.starts_with('_') && !suffix.starts_with('$')) || suffix.contains('.')) return std::nullopt;
  return ObjectIdentity{.schema = std::string{place.schema}, .name = std::string{place.name}.append(suffix)};
}

}  // namespace ddb::sql
