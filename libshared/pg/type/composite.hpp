// CREATE TYPE name AS (a integer, b text). A column of such a type holds records as
// text, (1,a), each attribute as its type writes it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

using RecordFields = std::vector<std::optional<std::string>>;  // nullopt: NULL

/// (1,"a b",): PostgreSQL's form (15 documentation, section 8.16.6).
std::string record_text(const RecordFields& fields);
/// nullopt: it is no such text.
std::optional<RecordFields> fields_of(std::string_view text);

enum class Zeros : uint8_t { dropped, kept };  // at the end of a numeric without a scale

struct Composite {
  using Attribute = sql::CompositeDescriptor::Attribute;
  std::string name;
  std::vector<Attribute> attributes;

  /// nullopt: the object is of another kind.
  static std::optional<Composite> of(const sql::SchemaObject& view);
  static std::optional<Composite> find(const sql::Schema& schema, std::string_view name);
  /// Also that of a table's rows, which has the table's name.
  static std::optional<Composite> find(const sql::Schema& schema, uint32_t type);
  static Composite of(const sql::Table& table, const sql::Schema& schema);

  uint32_t type() const;
  /// From zero; nullopt: it has no such attribute.
  std::optional<size_t> place(std::string_view attribute) const;
  /// A record as it is stored. 22P02: it is none, or not of so many attributes; errors of their types.
  SqlResult<std::string> value(const sql::Schema& schema, std::string_view record, Zeros zeros) const;
};

/// What CREATE TYPE has made, an enumeration, a composite type or a range, or an array of these; and what the rows of a table are.
struct MadeType {
  std::string name;  // as the schema has it
  uint32_t type = oid::unknown;
  bool array = false;
};
std::optional<MadeType> made_type(const sql::Schema& schema, uint32_t type);
std::optional<MadeType> made_type(const sql::Schema& schema, std::string_view name);

/// Of a column of what CREATE TYPE has made, which SQLite takes for text; empty: it has made none of this name.
std::string made_declaration(const sql::Schema& schema, std::string_view name, bool array);

/// A type as a definition writes it, which may be one of these; oid::unknown: there is none of this name.
/// A domain gives the type below it. `depth`: of domains above this type.
DeclaredType type_written(const sql::Schema& schema, std::string_view written, size_t depth = 0);

}  // namespace ddb::pg
