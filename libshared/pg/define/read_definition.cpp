#include "pg/define/read_definition.hpp"

#include "pg/define/definition.hpp"

namespace ddb::pg {

SqlResult<std::shared_ptr<Statement>> definition_statement(const Node& root, const Reading& reading) {
  auto read = read_definition(root, DefinitionSource{reading.text, reading.schema, reading.path});
  if (!read) return std::unexpected(read.error());
  if (!*read) return nullptr;
  return Statement::of_command(reading.text, DefineCommand{std::make_shared<const Definition>(**std::move(read))});
}

}  // namespace ddb::pg
