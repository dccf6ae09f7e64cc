// The binder of one statement or definition.
#pragma once

#include <cstddef>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/change.hpp"

namespace ddb::pg::queries {

class StatementBinder final : public Binder {
 public:
  /// `size`: of the text, in bytes. `is_part`: as Binder::in_definition.
  StatementBinder(const Context& given, size_t size, bool is_part = false);

  /// Binds a query, a change or a CALL as a client has sent it. 0A000 if some part of it has no meaning here (TY2).
  Select statement(const Node& node);

  Value expression(const Node& node, Scope& scope) override;
  Select query(const Node& node, Scope* outer) override;
  Value view_expression(const Node& node, Scope& scope, std::string_view stored) override;

  std::optional<Merge> merge;  // if the statement is one
};

}  // namespace ddb::pg::queries
