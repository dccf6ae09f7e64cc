// The objects that act with their owner's rights, and what they get if that role is missing (SE22).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// No role has this id, nor one with this bit, so nothing runs as such an owner. An object without any owner has all rights.
constexpr uint64_t missing_owner = predefined::read_all_data / 2;
/// Stands for a missing owner in dumps. No role can have this name.
constexpr std::string_view missing_owner_name = "pg_missing_owner";

/// 42501, with the remedy. `object`: its stored name.
Error owner_is_missing(const std::string& object);

/// True for a view, a SECURITY DEFINER function, a materialized view, and a table with triggers, rules, expiry or external content.
bool acts_as_owner(const Schema& schema, uint64_t object);

/// Returns the views, but no partitions, that the texts may read, directly or through each other.
std::vector<const View*> views_named_by(const std::vector<std::string_view>& texts, const Schema& schema);
std::vector<const View*> views_named_by(const ParsedStatement& query, const Schema& schema);

/// Whether the object has all rights: it has no owner, or that is a superuser.
bool belongs_to_superuser(uint64_t object, const Access& grants, const Access& roles);

}  // namespace ddb::sql
