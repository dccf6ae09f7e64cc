// The types that functions and variables declare, and the checks of domains.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

class TypeResolver {
 public:
  explicit TypeResolver(Writers& all);

  /// Returns the stored name of the domain that a TypeName means; empty: it is no domain.
  std::string domain_named(const Node& type) const;
  /// Returns the domain of an expression; empty: it has none. Operators and functions return the type below.
  std::string domain_in(const Node& node, Scope& scope);
  /// Resolves a TypeName.
  Declared declared(const Node& type);
  /// Resolves a type as a definition spells it, also with %TYPE or %ROWTYPE.
  Declared declared(std::string_view words);
  /// Adds the domain's checks to a value of the type below it.
  Value in_domain(Value value, const std::string& domain, size_t offset);
  /// Converts as PL/pgSQL assigns: by an assignment cast, or else by way of text.
  Value assigned(Value value, const Declared& type);
  /// As declared(), but a polymorphic type becomes that of this call.
  Declared instantiated(const std::string& type, const Polymorphs& polymorphs);
  /// Returns the type of the function's result, or of one of its rows, in this call.
  Declared result_of(const Callee& callee, const Polymorphs& polymorphs);

 private:
  const Context& context_;
  Conversions& conversions_;
  ComplexityLimits& limits_;
  ExpressionWriter& expressions_;
  VariableResolver& variables_;
  const bool in_definition_;
};

}  // namespace ddb::pg::queries
