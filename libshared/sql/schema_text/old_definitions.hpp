// Infers the kind of a definition that does not state it, as in records and dumps of 0.4.0 and before. No other module guesses from
// the form of a text or a name.
#pragma once

#include <string_view>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

/// The kind that a CREATE VIEW without a stated one looks like. It is a view all the same if it cannot be decoded as that.
ObjectKind implied_kind(std::string_view create, const ViewText& view);
/// Tells a constraint from an index, for one whose text states neither.
ObjectKind implied_kind(const Table& table, const Index& index);
/// The kind and the own name of a trigger or a rule, without a schema.
ObjectIdentity implied_identity(const Trigger& trigger);
/// Whether a unique index with this name has to state that it is no constraint.
bool may_imply_constraint(std::string_view name);
/// Whether it may be a UNIQUE with a name of its own, which release 0.1.0 stored as any other index.
bool may_be_old_constraint(const Table& table, const Index& index);

/// Whether release 0.4.0 would infer another kind for the object, or other contents if it is a schema.
bool misleads_earlier_releases(const SchemaObject& object);

/// Whether the source of a view without a binding, which now gives the SQL `again`, still means the view. `has_stars`: among its results.
bool still_means(const ViewText& view, const std::string& again, const Schema& schema, bool has_stars);

}  // namespace ddb::sql
