// The writers that turn one statement into SQLite's words. Each reads some kinds of nodes, returns SQL with its types, and owns what it has
// to remember of them. All may throw a Refusal, and none is thread-safe.
#pragma once

#include <cstddef>

#include "pg/query/aggregates.hpp"
#include "pg/query/ahead.hpp"
#include "pg/query/aliases.hpp"
#include "pg/query/calls.hpp"
#include "pg/query/changes.hpp"
#include "pg/query/complexity.hpp"
#include "pg/query/conversions.hpp"
#include "pg/query/declared_types.hpp"
#include "pg/query/expressions.hpp"
#include "pg/query/grouping.hpp"
#include "pg/query/locking.hpp"
#include "pg/query/operators.hpp"
#include "pg/query/plain_select.hpp"
#include "pg/query/portable.hpp"
#include "pg/query/queries.hpp"
#include "pg/query/returning.hpp"
#include "pg/query/row_functions.hpp"
#include "pg/query/signatures.hpp"
#include "pg/query/sources.hpp"
#include "pg/query/sqlite_dialect.hpp"
#include "pg/query/statement.hpp"
#include "pg/query/subqueries.hpp"
#include "pg/query/updatable_view.hpp"
#include "pg/query/user_calls.hpp"
#include "pg/query/variables.hpp"
#include "pg/query/volatility.hpp"
#include "pg/query/with.hpp"

namespace ddb::pg::queries {

struct Writers {
  /// `size`: of the statement's text, in bytes. `is_part`: as in_definition.
  Writers(const Context& given, size_t size, bool is_part = false) : context{given}, in_definition{is_part}, limits{size} {}
  Writers(const Writers&) = delete;
  Writers& operator=(const Writers&) = delete;

  const Context& context;
  const bool in_definition;  // what is written is a part of a definition, such as a CHECK
  ComplexityLimits limits;
  Conversions conversions{context};
  Aliases aliases{context.alias_prefix};

  // Their constructors only keep references, so the order does not matter.
  StatementWriter statements{*this};
  QueryWriter queries{*this};
  SelectWriter selects{*this};
  SourceWriter sources{*this};
  GroupWriter groups{*this};
  ChangeWriter changes{*this};
  ReturningWriter returning{*this};
  LockWriter locks{*this};
  ExpressionWriter expressions{*this};
  OperatorWriter operators{*this};
  SubqueryWriter subqueries{*this};
  CallWriter calls{*this};
  AggregateWriter aggregates{*this};
  RowFunctionWriter row_functions{*this};
  UserCallWriter user_calls{*this};
  VariableResolver variables{*this};
  TypeResolver types{*this};
  CallPlan call_plan{*this};
  VolatilityGuard volatility{*this};
  SqliteDialect dialect{*this};
  PortableWriter portable{*this};
  WithWriter with{*this};
};

}  // namespace ddb::pg::queries
