#include "sql/access/proposed_reads.hpp"

#include <algorithm>
#include <utility>

#include "sql/access/joined_reads.hpp"
#include "sql/bind/query_blocks.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::sql {

namespace {

bool may_change_proposed_row(const Schema& schema, const Table& table) {
  return std::ranges::any_of(schema.triggers_of(table.name), [&](const Trigger* trigger) {
    const TriggerDescriptor& facts = descriptor_of(*trigger);
    return facts.function && facts.event == "INSERT" && !parse_trigger(*parsed_once(schema, trigger->sql)).is_after;
  });
}

/// nullptr: the node is no declared column of `excluded`, under any name.
const Column* proposed_column(const ParsedStatement& s, const SyntaxNode& node, const Table& table) {
  const size_t label = node.is(NodeKind::column) ? qualifier_of(node) : SyntaxNode::no_token;
  if (label == SyntaxNode::no_token || !same_name(s.name(label), "excluded")) return nullptr;
  const Column* const declared = table.find_column(s.name(node.token));
  return declared == nullptr && is_rowid_name(s.name(node.token)) ? table.column(table.rowid_alias) : declared;
}

bool is_stored_unchanged(const ParsedStatement& s, const SyntaxNode& value, const Column& column) {
  if (!value.parent->is(NodeKind::assignment)) return false;
  const AssignmentParts assignment{s, *value.parent};
  return &assignment.value == &value && assignment.columns.size() == 1 && same_name(assignment.columns.front(), column.name);
}

}  // namespace

std::vector<std::string> proposed_reads(const ParsedStatement& s, const DmlHead& upsert, const Schema& schema,
                                        const Table& table) {
  if (upsert.upsert.empty() || !may_change_proposed_row(schema, table)) return {};
  if (s.tree().root() == nullptr) return {std::string{every_column}};
  std::vector<std::string> read;
  for (const SyntaxNode* const node : nodes_within(s, upsert.upsert))
    if (const Column* const column = proposed_column(s, *node, table);
        column != nullptr && !is_stored_unchanged(s, *node, *column))
      read.push_back(column->name);
  return read;
}

void add_proposed_reads(const ParsedStatement& s, const std::vector<Head>& steps, const Schema& schema,
                        std::set<Touch>& touched) {
  for (const Head& step : steps) {
    const Table* const table = step.dml.upsert.empty() ? nullptr : schema.find_table(step.dml.table);
    if (table == nullptr) continue;
    const auto inserts = [&](const Touch& one) { return one.right == Right::insert && same_name(one.object, table->name); };
    if (std::ranges::none_of(touched, inserts)) continue;
    for (std::string& column : proposed_reads(s, step.dml, schema, *table))
      touched.insert({Right::select, table->name, std::move(column)});
  }
}

}  // namespace ddb::sql
