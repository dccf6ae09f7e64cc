// What the readers of definitions need beside the tree: parts of the statement's text, and the objects that names mean.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/source_text.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// It refers to all that it is given.
class DefinitionSource : public SourceText {
 public:
  using Part = Extent;
  /// `path`: the schemas that are searched for names; nullopt: there is none beside public.
  DefinitionSource(std::string_view statement, const sql::Schema& schema, const std::optional<std::vector<std::string>>& path);

  const sql::Schema& schema() const { return schema_; }
  /// The stored name of a relation or type, whether it exists or not.
  std::string existing(std::string_view schema, std::string_view name) const;
  std::string existing(const Node& relation) const { return existing(relation["schemaname"].text(), relation["relname"].text()); }

 private:
  const sql::Schema& schema_;
  const std::optional<std::vector<std::string>>& path_;
};

}  // namespace ddb::pg
