#include "pg/depend/bound_body.hpp"

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/define/shown_routine.hpp"
#include "pg/depend/unbound.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::depend {

namespace {

std::string stored_name_in_body(const sql::Schema& schema, std::string_view space, std::string_view name) {
  return sql::stored_name_of(schema, {space.empty() ? "public" : space, name});
}

/// The body does not say which overload it calls, so all count. False: one is missing, or is not older than the caller, so that
/// they might wait for each other.
bool add_body_callees(const Node& names, const sql::SchemaObject& caller, const sql::Schema& schema, std::set<std::string>& out) {
  const auto overloads = routines_named(names, schema, std::nullopt);
  for (const queries::Callee& one : overloads) {
    const sql::SchemaObject* const callee = schema.find_routine(one.stored_name());
    if (callee == nullptr || callee->id == caller.id || (overloads.size() > 1 && callee->id > caller.id)) return false;
    out.insert(callee->name);
  }
  return !overloads.empty() || queries::is_built_in(names.back().text());
}

}  // namespace

std::optional<std::set<std::string>> objects_in_bound_body(const sql::SchemaObject& routine, const sql::Schema& schema) {
  const auto stored = Routine::of(routine);
  if (!stored || !has_bound_body(*stored)) return std::nullopt;
  const std::string definition = with_qualified_body(*stored, schema).definition;
  const auto tree = Tree::of(definition);
  if (!tree) return std::nullopt;
  const Node& body = tree->root()["sql_body"];
  // These may need a key, which a dump adds after all functions.
  if (!nodes_with(body, "groupClause").empty() || !nodes_with(body, "conname").empty()) return std::nullopt;
  const auto common_tables = nodes_with(body, "ctename");
  std::set<std::string> out;
  for (const Node* const relation : nodes_with(body, "relname")) {
    const std::string_view name = (*relation)["relname"].text();
    const auto is_it = [&](const Node* common) { return (*common)["ctename"].text() == name; };
    if (const std::string used = stored_name_in_body(schema, (*relation)["schemaname"].text(), name); has_relation(schema, used))
      out.insert(used);
    else if (find_system_relation(name) == nullptr && std::ranges::none_of(common_tables, is_it)) return std::nullopt;
  }
  for (const Node* const type : nodes_with(body, "names")) {
    const Node& names = (*type)["names"];
    const std::string used = stored_name_in_body(schema, names.at(names.size() - 2).text(), names.back().text());
    if (has_relation(schema, used)) out.insert(used);
  }
  for (const Node* const call : nodes_with(body, "funcname"))
    if (!add_body_callees((*call)["funcname"], routine, schema, out)) return std::nullopt;
  for (const SequenceLiteral& literal : sequence_literals(definition))
    if (const auto sequence = sql::find_sequence(schema, literal.text)) out.insert(sequence->table->name);
  return out;
}

}  // namespace ddb::pg::depend
