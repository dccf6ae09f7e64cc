// Infers what a definition does not state. Records of 0.4.0 and before have no identity, and SQLite's dialect, in which dumps are
// written, has one word for a schema and a name. No other module reads a meaning into the form of a text or a name.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

/// One of these precedes a name whose plain spelling means something else (schema/twin_names.hpp).
constexpr std::array<std::string_view, 3> twin_marks{"~2~", "~3~", "~4~"};

/// The kind that a CREATE VIEW without a stated one looks like. It is a view all the same if it cannot be decoded as that.
ObjectKind implied_kind(std::string_view create, const ViewText& view);
/// Tells a constraint from an index, for one whose text states neither.
ObjectKind implied_kind(const Table& table, const Index& index);
/// The kind and the own name of a trigger, a rule or a policy, without a schema.
ObjectIdentity implied_identity(const Trigger& trigger);
/// Whether a unique index with this name has to state that it is no constraint.
bool may_imply_constraint(std::string_view name);
/// Whether it may be a UNIQUE with a name of its own, which release 0.1.0 stored as any other index.
bool may_be_old_constraint(const Table& table, const Index& index);

/// Where an object with this stored name gets created: "shop.item" in shop, if that exists and does not leave the name out.
/// "shop." names the schema itself, which is in none. The result refers to both arguments.
ObjectPlace implied_place(const Schema& schema, std::string_view stored);
/// The only schema beside public that the stored name can imply; empty: none.
std::string_view implied_schema(std::string_view stored);
/// The own name of a constraint of the table, for its stored one.
std::string_view name_within(const Table& table, std::string_view stored);
/// "shop.price", for the routine "shop.price(integer)".
std::string_view without_arguments(std::string_view stored);

/// The definition of a schema that leaves these stored names in public, with those made of them, such as "audit.2024_pkey".
/// So a dump gives each object its place, in whichever order it is loaded.
std::string with_names_outside(std::string_view create, const std::vector<std::string>& names);
/// Whether release 0.4.0 would infer another kind for the object, or other contents if it is a schema.
bool misleads_earlier_releases(const SchemaObject& object);

}  // namespace ddb::sql
