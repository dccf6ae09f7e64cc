// Gives objects their identities: those that a statement has stated, or else those that their stored names imply.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/stated_identities.hpp"

namespace ddb::sql {

/// Identifies each table, index and other object that has no schema yet, and files it under its kind. One that has a kind keeps it.
/// A routine or a type that has only a text gets its record.
/// Statements in SQLite's dialect, dumps and the records of earlier releases state nothing.
///
/// A dump defines a schema after its tables, so a new schema takes the objects whose stored names imply it, and the objects of one
/// of `namespaces_before` that is gone return to public. Neither happens in a statement that states a schema.
void identify_objects(Schema& schema, const ObjectMap& namespaces_before = {}, const StatedIdentities& stated = {});
/// The same for definitions that were copied without their schemas, which it adds.
void identify_with_namespaces(Schema& schema);

/// The stored name of an object that a dump would load into another schema than its own; empty: there is none.
std::string misplaced_object(const Schema& schema);
/// Checks that a statement has made no such object. 3F000, 40001: since it chose the stored name, another transaction has dropped
/// the schema, or has given the name another meaning.
Result<void> check_stated_places(const Schema& before, const Schema& after, const StatedIdentities& stated);

/// Whether stored names can begin with this name of a schema.
bool can_name_namespace(const std::string& name);
/// The definition of a schema that begins empty, whatever the objects of public are called.
std::string new_namespace(const Schema& schema, const std::string& name);

}  // namespace ddb::sql
