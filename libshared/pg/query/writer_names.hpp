// The writers call each other as the grammar nests, so their headers know each other only by name. See writers.hpp.
#pragma once

namespace ddb::pg::queries {

struct Writers;
class AggregateWriter;
class Aliases;
class CallPlan;
class CallWriter;
class ChangeWriter;
class ComplexityLimits;
class Conversions;
class ExpressionWriter;
class GroupWriter;
class LockWriter;
class OperatorWriter;
class PortableWriter;
class QueryWriter;
class ReturningWriter;
class RowFunctionWriter;
class SelectWriter;
class SourceWriter;
class SqliteDialect;
class StatementWriter;
class SubqueryWriter;
class TypeResolver;
class UserCallWriter;
class VariableResolver;
class VolatilityGuard;
class WithWriter;

}  // namespace ddb::pg::queries
