#include "sql/schema_text/trigger_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view cannot_run = "'this trigger calls a stored function, which cannot run here'";
/// By TriggerState. They are stored.
constexpr std::array<std::string_view, 4> state_names{"origin", "disabled", "replica", "always"};

TriggerState state_named(std::string_view name) {
  return static_cast<TriggerState>((std::ranges::find(state_names, name) - state_names.begin()) % std::ssize(state_names));
}

TriggerMarks decode_trigger_marks(std::string_view gap) {
  const auto text = [&](std::string_view begin) { return unescaped_from_mark(mark_text(gap, begin).value_or("")); };
  TriggerMarks out{state_named(text(trigger_state_begin)), text(trigger_partition_begin), {}, text(view_timing_begin)};
  for (const auto& [partition, state] : map_in_mark(gap, partition_states_begin)) out.states[partition] = state_named(state);
  return out;
}

std::string encode_trigger_marks(const TriggerMarks& marks) {
  std::map<std::string, std::string> states;
  for (const auto& [partition, state] : marks.states)
    if (state != marks.state) states[partition] = state_names.at(static_cast<size_t>(state));
  std::string out = map_mark(partition_states_begin, states);
  const auto add = [&](std::string_view begin, std::string_view text) {
    if (!text.empty()) out += fmt::format(" {}{}{}", begin, escaped_for_mark(text), mark_end);
  };
  if (marks.state != TriggerState::origin) add(trigger_state_begin, state_names.at(static_cast<size_t>(marks.state)));
  add(trigger_partition_begin, marks.partition);
  add(view_timing_begin, marks.view_timing);
  return out;
}

/// Releases before 0.3 have the function's steps in the body. The name tells such a trigger from a user's with a comment.
bool is_named_for_function(const ParsedStatement& s) {
  constexpr std::array<std::string_view, 3> endings{", insert", ", update", ", delete"};
  return !s.head.object.empty() && s.head.object.back().contains(" on ") &&
         std::ranges::any_of(endings, [&](std::string_view ending) { return s.head.object.back().ends_with(ending); });
}

std::optional<FunctionTrigger> decode_function(const ParsedStatement& s) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const auto source = s.is(i, "BEGIN") ? mark_text(gap_behind(s, i), trigger_source_begin) : std::nullopt;
    if (!source) continue;
    FunctionTrigger out{std::string{*source}};
    if (s.at(i + 4) != cannot_run) return is_named_for_function(s) ? std::optional{out} : std::nullopt;
    for (size_t at = i + 6; s.symbol(at, ","); at += 4)
      out.columns.push_back({std::string{s.at(at + 1)}, std::string{s.at(at + 3)}});
    return out;
  }
  return std::nullopt;
}

}  // namespace

std::string printed_body(const FunctionTrigger& function) {
  std::string out =
      fmt::format("BEGIN {}{}{} SELECT raise_error({})", trigger_source_begin, function.source, mark_end, cannot_run);
  for (const FunctionTrigger::Column& column : function.columns) out += fmt::format(", {}.{}", column.row, column.name);
  return out + "; END";
}

std::string with_rule_source(std::string_view create, const RuleSource& source) {
  std::vector texts{source.condition};
  texts.append_range(source.actions);
  const ParsedStatement s = parse_statement(create);
  return std::string{create}.insert(s.tokens.at(s.tokens.size() - 2).end(), list_mark(rule_source_begin, texts));
}

TriggerRecord trigger_record_in(const ParsedStatement& s) {
  TriggerRecord out{.function = decode_function(s)};
  out.marks = decode_trigger_marks(gap_behind(s, s.tokens.size() - 2));
  if (const auto texts = list_in_mark(gap_behind(s, s.tokens.size() - 2), rule_source_begin); !texts.empty())
    out.rule = {texts.front(), {texts.begin() + 1, texts.end()}};
  out.relation = out.marks.partition.empty() ? s.own_name(s.head.on_table) : out.marks.partition;
  const size_t on = find_word(s, {0, s.tokens.size()}, "ON");
  for (const std::string_view event : {"INSERT", "UPDATE", "DELETE"})
    if (find_word(s, {0, on}, event) < on) out.event = event;
  // SQLite has no such event, so it is written as DELETE, and in the name.
  if (out.function && out.event == "DELETE" && !s.head.object.empty() && s.head.object.back().ends_with(", truncate"))
    out.event = "TRUNCATE";
  return out;
}

void read_record(Trigger& trigger) {
  if (!trigger.record) trigger.record = trigger_record_in(parse_statement(trigger.sql));
}

std::string placed_trigger(std::string_view create, std::string_view table, const TriggerMarks& marks) {
  const ParsedStatement s = parse_statement(create);
  Edits edits{create};
  const auto replace = [&](size_t i, std::string text) { edits.replace(s.tokens[i].offset, s.tokens[i].end(), std::move(text)); };
  if (!marks.view_timing.empty() && s.is_any(s.head.name.last, {"BEFORE", "AFTER"})) replace(s.head.name.last, "INSTEAD OF");
  if (!same_name(s.own_name(s.head.on_table), table)) replace(s.head.on_table.last - 1, quote_name(table));
  const size_t last = s.tokens.size() - 2, begin = s.tokens[last].end();
  const std::string_view gap = gap_behind(s, last);
  const std::string old = encode_trigger_marks(decode_trigger_marks(gap));
  edits.replace(begin, begin + (gap.starts_with(old) ? old : gap).size(), encode_trigger_marks(marks));
  return edits.apply();
}

Trigger with_marks(Trigger trigger, const std::string& table, TriggerMarks marks) {
  read_record(trigger);
  // The text leaves out a partition that has the trigger's own state, and the record must say the same.
  std::erase_if(marks.states, [&](const auto& entry) { return entry.second == marks.state; });
  trigger.sql = placed_trigger(trigger.sql, table, marks);
  if (!same_name(trigger.table, table)) trigger.table = table;
  trigger.record->relation = marks.partition.empty() ? trigger.table : marks.partition;
  trigger.record->marks = std::move(marks);
  return trigger;
}

Trigger with_renamed_partition(const Trigger& trigger, const std::string& name, const std::string& new_name) {
  TriggerMarks marks = descriptor_of(trigger).marks;
  if (same_name(trigger.table, name)) return with_marks(trigger, new_name, marks);
  const auto state = marks.states.extract(name);
  if (!state) return trigger;
  marks.states[new_name] = state.mapped();
  return with_marks(trigger, trigger.table, marks);
}

Trigger with_text(Trigger trigger, std::string create) {
  trigger.sql = std::move(create);
  trigger.record.reset();
  read_record(trigger);
  return trigger;
}

}  // namespace ddb::sql
