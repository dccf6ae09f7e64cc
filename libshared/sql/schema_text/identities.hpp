// Gives objects their identities: when they are created or renamed, and when a record of an earlier release is loaded.
#pragma once

#include <functional>
#include <string>
#include <string_view>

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

/// As SessionOptions::stated_schema; may be empty.
using StatedSchema = std::function<std::string_view(const std::string& stored)>;
/// Checks that each new or renamed object is in the schema that its statement has named. 3F000, 40001: since the stored name was
/// chosen, another transaction has dropped that schema, or has created one that takes the name.
Result<void> check_stated_schemas(const Schema& before, const Schema& after, const StatedSchema& stated);

/// The definition of a schema that begins empty, whatever the objects of public are called.
std::string new_namespace(const Schema& schema, const std::string& name);

}  // namespace ddb::sql
