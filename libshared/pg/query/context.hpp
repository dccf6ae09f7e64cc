// What the meaning of a statement depends on, besides its text.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/query/type_rules.hpp"
#include "pg/type/zone.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

struct Context {
  const sql::Schema& schema;
  Zone zone = {};                             // in which literals are read
  std::span<const uint32_t> parameters = {};  // their types, as far as the client has declared them
  bool view = false;                          // the query is stored, and other clients may run it
  bool portable = false;                      // every connection evaluates it: see portable.hpp
  std::span<const std::string> path = {};     // the schemas that are searched for names; empty: public
  std::string_view alias_prefix = {};         // of all aliases, if it becomes a part of another statement
  /// Empty: they are not known.
  std::function<std::vector<NamedKind>(const sql::View&)> columns_of_view = {};

  /// What the schema calls the relation or type with this name, whether there is one or not. `space`: its schema; empty: any of the path.
  std::string stored_name(std::string_view space, std::string_view name) const;
};

}  // namespace ddb::pg::queries
