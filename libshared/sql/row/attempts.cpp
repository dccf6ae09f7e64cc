#include "sql/row/attempts.hpp"

namespace ddb::sql {

TryAgain schema_keeps_changing() { return {{Code::try_again, "the schema keeps changing", "try again", {}}}; }

}  // namespace ddb::sql
