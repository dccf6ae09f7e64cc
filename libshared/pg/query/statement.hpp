// The outermost level: a whole statement, or an expression of a definition.
#pragma once

#include <vector>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class StatementWriter {
 public:
  explicit StatementWriter(Writers& all);

  /// As write_statement() in query.hpp. Call it once.
  Written statement(const Node& node);
  /// As write_part() in query.hpp.
  Value part(const Node& node, std::vector<Source> rows, const sql::Column* column);

 private:
  const Context& context_;
  Conversions& conversions_;
  Aliases& aliases_;
  QueryWriter& queries_;
  SelectWriter& selects_;
  SourceWriter& sources_;
  ChangeWriter& changes_;
  LockWriter& locks_;
  ExpressionWriter& expressions_;
  UserCallWriter& user_calls_;
  CallPlan& call_plan_;
  VolatilityGuard& volatility_;
  WithWriter& with_;
};

}  // namespace ddb::pg::queries
