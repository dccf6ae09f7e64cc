#include "sql/schema_text/trigger_descriptor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/parse/edits.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"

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

std::string FunctionTrigger::encode() const {
  std::string out = fmt::format("BEGIN {}{}{} SELECT raise_error({})", trigger_source_begin, source, mark_end, cannot_run);
  for (const Column& column : columns) out += fmt::format(", {}.{}", column.row, column.name);
  return out + "; END";
}

std::string RuleSource::added_to(std::string_view create) const {
  std::vector texts{condition};
  texts.insert(texts.end(), actions.begin(), actions.end());
  const ParsedStatement s = parse_statement(create);
  return std::string{create}.insert(s.tokens.at(s.tokens.size() - 2).end(), list_mark(rule_source_begin, texts));
}

TriggerDescriptor TriggerDescriptor::decode(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  TriggerDescriptor out{.function = decode_function(s)};
  out.marks = decode_trigger_marks(gap_behind(s, s.tokens.size() - 2));
  if (const auto texts = list_in_mark(gap_behind(s, s.tokens.size() - 2), rule_source_begin); !texts.empty())
    out.rule = {texts.front(), {texts.begin() + 1, texts.end()}};
  out.relation = out.marks.partition.empty() ? s.own_name(s.head.on_table) : out.marks.partition;
  out.is_around_view = !out.marks.view_timing.empty();
  const size_t on = find_word(s, {0, s.tokens.size()}, "ON");
  for (const std::string_view event : {"INSERT", "UPDATE", "DELETE"})
    if (find_word(s, {0, on}, event) < on) out.event = event;
  // SQLite has no such event, so it is written as DELETE, and in the name.
  if (out.function && out.event == "DELETE" && !s.head.object.empty() && s.head.object.back().ends_with(", truncate"))
    out.event = "TRUNCATE";
  out.uses = ExpressionUses::decode(s, on);
  return out;
}

TriggerState TriggerMarks::state_in(const std::string& relation) const {
  const auto own = states.find(relation);
  return own == states.end() ? state : own->second;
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

std::string with_renamed_partition(const Trigger& trigger, const std::string& name, const std::string& new_name) {
  TriggerMarks marks = descriptor_of(trigger).marks;
  if (same_name(trigger.table, name)) return placed_trigger(trigger.sql, new_name, marks);
  const auto state = marks.states.extract(name);
  if (!state) return trigger.sql;
  marks.states[new_name] = state.mapped();
  return placed_trigger(trigger.sql, trigger.table, marks);
}

const TriggerDescriptor& descriptor_of(const Trigger& trigger) {
  return trigger.decoded.of(trigger.sql, [&] { return TriggerDescriptor::decode(trigger.sql); });
}

}  // namespace ddb::sql
