#include "pg/query/query.hpp"

#include "pg/query/writers.hpp"

namespace ddb::pg::queries {

Value write_part(const Node& node, size_t size, const Context& context, std::vector<Source> rows, const sql::Column* column) {
  return Writers{context, size, true}.statements.part(node, std::move(rows), column);
}

Declared declared_type_of(std::string_view words, const Context& context) {
  return Writers{context, words.size()}.types.declared(words);
}

std::vector<Declared> signature_of(const Callee& callee, const Polymorphs& polymorphs, const Context& context) {
  Writers writers{context, callee.definition.size()};
  std::vector<Declared> out;
  for (const auto* const list : {&callee.arguments, &callee.columns})
    for (const Callee::Column& one : *list) out.push_back(writers.types.instantiated(one.type, polymorphs));
  out.push_back(writers.types.result_of(callee, polymorphs));
  return out;
}

std::string write_assignment(const Kind& from, const Declared& to, const Context& context) {
  return Writers{context, 0}.types.assigned({.sql = "?1", .kind = from}, to).sql;
}

std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context) {
  try {
    return Writers{context, size}.statements.statement(statement);
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal));
  }
}

}  // namespace ddb::pg::queries
