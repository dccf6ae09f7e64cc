// Policies of row-level security, as sql/catalog/row_security.hpp stores them. They are not evaluated: the roles that they would restrict are
// refused (SE13).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Policy {
  std::string name;
  std::string command = "all";          // or select, insert, update, delete
  bool permissive = true;               // else restrictive
  std::string visible = {};             // USING: an expression in PostgreSQL's words; empty: none
  std::string check = {};               // WITH CHECK, the same
  std::vector<std::string> roles = {};  // "public": all
  std::string trigger = {};             // the name of the trigger that stores it
  uint64_t id = 0;                      // and its id

  std::string create_text(const sql::Schema& schema, std::string_view table) const;
};

/// In order of creation.
std::vector<Policy> policies_of(const sql::Schema& schema, std::string_view table);

}  // namespace ddb::pg
