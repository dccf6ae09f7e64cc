// CREATE TYPE ... AS ENUM. Its columns hold labels, and name the type in their declarations.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Enumeration {
  std::string name;
  std::vector<std::string> labels;  // in their order

  /// nullopt: the object is of another kind.
  static std::optional<Enumeration> of(const sql::SchemaObject& view);
  static std::optional<Enumeration> find(const sql::Schema& schema, std::string_view name);
  static std::optional<Enumeration> find(const sql::Schema& schema, uint32_t type);

  uint32_t type() const;
  /// 0A000: its columns would not keep its labels.
  SqlResult<void> check_storable() const;
  /// From zero; nullopt: no label.
  std::optional<size_t> place(std::string_view label) const;
  /// The label, if it is one. 22P02.
  SqlResult<std::string> value(const std::string& label) const;
};

/// By which its values sort.
std::string enumeration_collation(uint32_t type);

}  // namespace ddb::pg
