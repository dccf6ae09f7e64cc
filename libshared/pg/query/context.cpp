#include "pg/query/context.hpp"

#include "pg/type/namespaces.hpp"

namespace ddb::pg::queries {

std::string Context::stored_name(std::string_view space, std::string_view name) const {
  if (!space.empty()) return pg::stored_name(space, name);
  for (const std::string& one : path) {
    std::string stored = pg::stored_name(one, name);
    if (schema.find_table(stored) != nullptr || schema.find_view(stored) != nullptr) return stored;
  }
  return std::string{name};
}

}  // namespace ddb::pg::queries
