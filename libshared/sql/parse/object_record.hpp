// The fields of a routine, a type or a materialized view's query, as SchemaObject::record stores them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/field_list.hpp"
#include "sql/parse/view_record.hpp"

namespace ddb::sql {

enum class ObjectKind : uint8_t;

/// A function, procedure or aggregate. Its stored name ends in the types of its arguments: "trim_title(text)".
struct RoutineDescriptor {
  std::string source;  // the whole CREATE statement, in PostgreSQL's dialect
  /// It runs with its owner's rights. The source alone does not decide this, because earlier releases ignored SECURITY DEFINER.
  bool definer = false;

  bool operator==(const RoutineDescriptor&) const = default;
  static constexpr auto fields() { return FieldList<&RoutineDescriptor::source, &RoutineDescriptor::definer>{}; }
};

struct EnumDescriptor {
  std::vector<std::string> labels;  // in their order

  bool operator==(const EnumDescriptor&) const = default;
  static constexpr auto fields() { return FieldList<&EnumDescriptor::labels>{}; }
};

struct CompositeDescriptor {
  struct Attribute {
    std::string name;
    std::string type;  // as written: varchar(20), addr[]

    bool operator==(const Attribute&) const = default;
    static constexpr auto fields() { return FieldList<&Attribute::name, &Attribute::type>{}; }
  };
  std::vector<Attribute> attributes;

  bool operator==(const CompositeDescriptor&) const = default;
  static constexpr auto fields() { return FieldList<&CompositeDescriptor::attributes>{}; }
};

struct RangeTypeDescriptor {
  uint32_t element = 0;  // PostgreSQL's number of a built-in type

  bool operator==(const RangeTypeDescriptor&) const = default;
  static constexpr auto fields() { return FieldList<&RangeTypeDescriptor::element>{}; }
};

struct DomainDescriptor {
  std::string source;  // integer DEFAULT 1 CHECK (VALUE > 0)

  /// Returns the beginning of `source`, which names the type below.
  std::string_view base_type() const;
  bool operator==(const DomainDescriptor&) const = default;
  static constexpr auto fields() { return FieldList<&DomainDescriptor::source>{}; }
};

struct ObjectRecord {
  /// The order of the alternatives is stored.
  using Definition = std::variant<RoutineDescriptor, EnumDescriptor, CompositeDescriptor, RangeTypeDescriptor, DomainDescriptor,
                                  MaterializedQuery>;

  Definition definition;
  std::string comment = {};  // of COMMENT ON

  ObjectKind kind() const;
  bool operator==(const ObjectRecord&) const = default;
  static constexpr auto fields() { return FieldList<&ObjectRecord::definition, &ObjectRecord::comment>{}; }
};

}  // namespace ddb::sql
