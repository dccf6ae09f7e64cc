#include "sql/schema_text/firing_triggers.hpp"

#include <algorithm>

#include "sql/bind/effects.hpp"
#include "sql/bind/sources.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::sql {

namespace {

bool is_fired_by(const Trigger& trigger, RowEvents events) {
  const TriggerDescriptor& declared = descriptor_of(trigger);
  if (!fires_in(declared.marks.state, false)) return false;  // a replica runs only triggers that call functions
  return declared.event == "INSERT" ? events.inserts : declared.event == "UPDATE" ? events.updates : events.deletes;
}

/// A body that only appends NEW and OLD to a log does not: the keys of its new rows are checked against the present in any case.
bool may_read_rows(const Trigger& trigger, const Schema& schema) {
  const StatementPtr parsed = parsed_once(schema, trigger.sql);
  const ParsedStatement& s = *parsed;
  const auto step_reads = [&](TokenSpan span) {
    const Head step = parse_head(s, span);
    if (step.kind != StatementKind::insert) return step.kind != StatementKind::select;
    const Table* const target = schema.find_table(step.dml.table);
    return target == nullptr || target->text || schema.has_triggers_or_rules(target->name);
  };
  return !sources_of(s).empty() || calls_routine(trigger.sql) || std::ranges::any_of(parse_trigger(s).body, step_reads);
}

}  // namespace

bool allows_snapshot(const Schema& schema, const Table& table, RowEvents events,
                     const std::function<bool(const Trigger&)>& is_program) {
  const auto needs_present = [&](const Trigger* trigger) {
    return !is_program(*trigger) && is_fired_by(*trigger, events) && may_read_rows(*trigger, schema);
  };
  return !table.text && std::ranges::none_of(schema.triggers_and_rules_of(table.name), needs_present);
}

}  // namespace ddb::sql
