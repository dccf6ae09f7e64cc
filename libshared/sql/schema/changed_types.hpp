// Finds the tables whose rows a change of a type converts or checks, although their own definitions may stay the same.
//
// Rows hold the labels of enumerations and the fields of records as text, and tables hold the rules of their domains. So a change of such a
// type has to reach every table that uses it, and every writer of these tables (SC15).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The types whose values of one schema may be wrong in a later one. A new label of an enumeration is no such change.
class ChangedTypes {
 public:
  ChangedTypes(const Schema& before, const Schema& after);

  /// True if a column of the table has one of these types, or contains one.
  bool concerns(const Table& table) const;
  /// The ids of the schema's tables that these types concern.
  std::set<uint64_t> tables_in(const Schema& schema) const;

 private:
  bool is_named_in(std::string_view declaration) const;
  bool is_part_of(const SchemaObject& type) const;

  std::set<std::string> names_;  // in lower case
};

}  // namespace ddb::sql
