// Translates between the record of a routine, a type or a materialized view's query and the view that stands for it in SQLite, in dumps
// and for release 0.5.0 and before (kind_text.hpp, view_text.hpp).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns the CREATE VIEW for a record with this stored name.
std::string printed_record(std::string_view name, const ObjectRecord& record);
/// Returns an object with this record and the text that is printed from it. identify_objects() gives it its place.
SchemaObject record_object(uint64_t id, std::string name, ObjectRecord record);
/// Returns an object that has a record with another definition of the same kind. All else stays.
SchemaObject with_definition(SchemaObject object, ObjectRecord::Definition definition);

/// Reads a CREATE VIEW as an object of this kind; nullopt: the kind has no records, or the text does not fit it.
std::optional<ObjectRecord> record_in(std::string_view name, std::string_view create, ObjectKind kind);
/// Gives an object of such a kind its record if it has come as a text: from a dump, an SQLite client or an earlier release.
void read_record(SchemaObject& object);
/// Call it on the copies of objects that a draft or a migration stores under one key. If they are large, it removes the records,
/// which their texts imply, because the size of a transaction of the metadata is limited.
void omit_records_if_large(std::span<SchemaObject> objects);

}  // namespace ddb::sql
