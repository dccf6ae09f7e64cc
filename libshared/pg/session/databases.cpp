#include "pg/session/databases.hpp"

#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

sql::SqlError database_error(Error error) {
  const char* state = "58000";
  switch (error.code) {
    case Code::exists: state = "42P04"; break;
    case Code::not_found: state = "3D000"; break;
    case Code::refused: state = "0A000"; break;
    case Code::try_again: state = "55006"; break;
    default: return sql::to_sql_error(std::move(error));
  }
  return {std::move(error), state, {}};
}

}  // namespace ddb::pg
