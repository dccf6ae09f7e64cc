// Resolves the names that clients write to stored names (namespaces.hpp). It is lenient: it also looks in public when the path
// lacks that, and takes a name in another case, or at last a stored name, as stored definitions have them.
// ../define/exact_names.hpp and ../define/targets.hpp refuse such finds.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Refers to the schema and the path. Each call returns a stored name, whether such an object exists or not. `space` is the schema
/// that the client has written; empty: none.
class NameResolver {
 public:
  NameResolver(const sql::Schema& schema, std::span<const std::string> path) : schema_{schema}, path_{path} {}
  NameResolver(const sql::Schema& schema, const std::optional<std::vector<std::string>>& path)
      : schema_{schema}, path_{path ? *path : std::span<const std::string>{}} {}

  /// A table, view, sequence or index.
  std::string relation(std::string_view space, std::string_view name) const;
  /// Built-in types come before the row type of a table.
  std::string type(std::string_view space, std::string_view name) const;
  /// A function or procedure that is named without a schema. The result has no argument types.
  std::string routine(std::string_view name) const;

 private:
  const sql::Schema& schema_;
  std::span<const std::string> path_;
};

}  // namespace ddb::pg
