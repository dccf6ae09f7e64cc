// Gives objects their identities: when they are created or renamed, and when a record of an earlier release is loaded.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Identifies each table, index and other object that has no schema yet, and files it under its kind. One that has a kind keeps it.
///
/// A dump defines a schema after its tables, so a new schema takes the objects whose stored names imply it, unless it is made by
/// new_namespace(). The objects of one of `namespaces_before` that is gone return to public.
void identify_objects(Schema& schema, const ObjectMap& namespaces_before = {});

/// The stored name of an object that a dump would load into another schema than its own; empty: there is none. Only joining the
/// objects of two Schemas can make one.
std::string misplaced_object(const Schema& schema);

/// The definition of a schema that begins empty, whatever the objects of public are called.
std::string new_namespace(const Schema& schema, const std::string& name);

}  // namespace ddb::sql
