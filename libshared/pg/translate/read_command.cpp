#include "pg/translate/read_command.hpp"

namespace ddb::pg {

SqlResult<std::shared_ptr<Statement>> command_statement(const Node& root, const Reading& reading) {
  if (!root.is("CheckPointStmt")) return nullptr;
  return Statement::of_command(reading.text, NoCommand{"CHECKPOINT"});
}

}  // namespace ddb::pg
