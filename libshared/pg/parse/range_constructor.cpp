#include "pg/parse/range_constructor.hpp"

#include "sql/parse/head.hpp"
#include "sql/parse/possible_names.hpp"

namespace ddb::pg {

void show_constructor(std::string& expression) {
  if (!sql::may_name(expression, "range_of")) return;
  const sql::ParsedStatement s = sql::parse_statement(expression);
  if (s.is(0, "range_of") && s.symbol(3, ",")) expression = s.name(2) + "(" + std::string{s.cut({4, s.tokens.size()})};
}

}  // namespace ddb::pg
