#include "sql/access/proposed_reads.hpp"

#include <algorithm>

#include "sql/access/joined_reads.hpp"
#include "sql/bind/table_query.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

bool may_change_proposed_row(const Trigger* trigger) {
  const TriggerDescriptor& facts = descriptor_of(*trigger);
  return facts.function && facts.event == "INSERT" && !parse_trigger(*parse_owned(trigger->sql)).is_after;
}

bool is_stored_unchanged(const ParsedStatement& s, const SyntaxNode& value, const Column& column) {
  if (!value.parent->is(NodeKind::assignment)) return false;
  const AssignmentParts assignment{s, *value.parent};
  return &assignment.value == &value && assignment.columns.size() == 1 && same_name(assignment.columns.front(), column.name);
}

}  // namespace

std::vector<std::string> proposed_reads(const ParsedStatement& s, const Schema& schema, const Table& table) {
  if (s.head.dml.upsert.empty() || std::ranges::none_of(schema.triggers_of(table.name), may_change_proposed_row)) return {};
  if (s.tree().root() == nullptr) return {std::string{every_column}};
  const TableScope proposed{s, table, "excluded"};
  std::vector<std::string> read;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::column) || qualifier_of(node) == SyntaxNode::no_token) continue;
    if (const Column* const column = proposed.column(node); column != nullptr && !is_stored_unchanged(s, node, *column))
      read.push_back(column->name);
  }
  return read;
}

}  // namespace ddb::sql
