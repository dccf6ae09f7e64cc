#include "pg/translate/definition_source.hpp"

#include "pg/parse/source_text.hpp"
#include "pg/type/name_resolver.hpp"

namespace ddb::pg {

DefinitionSource::DefinitionSource(std::string_view statement, const sql::Schema& schema,
                                   const std::optional<std::vector<std::string>>& path)
    : SourceText{statement}, schema_{schema}, path_{path} {}

std::string DefinitionSource::existing(std::string_view schema, std::string_view name) const {
  return NameResolver{schema_, path_}.relation(schema, name);
}

}  // namespace ddb::pg
