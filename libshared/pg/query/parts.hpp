// The entry points for expressions outside of statements: those of definitions, and the conversions of PL/pgSQL. They have the binder and the
// rewrites of query.hpp. All throw a Refusal.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/bind/context.hpp"
#include "pg/query/bind/scope.hpp"

namespace ddb::pg::queries {

/// Where an expression of a definition stands.
struct Site {
  std::vector<Source> rows = {};        // of which it reads one row each
  const sql::Column* column = nullptr;  // that stores its value
  bool is_condition = false;            // it is tested, as a CHECK is
};

/// An expression after each stage. A statement stands in `query` of both.
struct Translation {
  Value bound;  // without the assignment to the site's column
  Value rewritten;
};

/// Only binds, for Context::resolutions. `size`: of the text, in bytes.
void bind_part(const Node& node, size_t size, const Context& context, Site site);
/// Of an expression, or of a statement in a trigger. An absent node stands for the present value of the site's column.
Translation translate_part(const Node& node, size_t size, const Context& context, Site site);
/// Returns a query after the rewrites. 42P02 if it has parameters.
Select translate_query(const Node& node, size_t size, const Context& context);

/// Resolves the type of a variable, such as t.a%TYPE.
Kind declared_type_of(std::string_view words, const Context& context);
/// Returns the type of each argument, then of each result column, and last of the result.
std::vector<Kind> signature_of(const Callee& callee, const Polymorphs& polymorphs, const Context& context);
/// Returns the rewritten tree that converts parameter 1 as PL/pgSQL assigns it.
Value translate_assignment(const Kind& from, const Kind& to, const Context& context);
/// Returns SQL that converts a value of one column for another. It stays as it is if PostgreSQL has no such cast.
std::string assigned_column(const std::string& value, const sql::Column& from, const sql::Column& to);

}  // namespace ddb::pg::queries
