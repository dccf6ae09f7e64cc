#include "sql/schema_text/trigger_descriptor.hpp"

#include <fmt/format.h>

#include "sql/schema_text/marks.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view cannot_run = "'this trigger calls a stored function, which cannot run here'";
/// SQLite accepts a column that the table does not have, and never fires the trigger.
constexpr std::string_view note_event = "AFTER UPDATE OF row_security_note ON";

std::vector<std::string> decode_note(const ParsedStatement& s) {
  constexpr size_t body = 9;  // CREATE TRIGGER name AFTER UPDATE OF column ON table
  if (!s.is(body, "BEGIN") || !s.is(body + 1, "SELECT") || s.cut({3, body - 1}) != note_event) return {};
  std::vector<std::string> texts;
  for (size_t i = body + 2; i < s.tokens.size() && !s.is(i, "END"); i += 2) {
    if (s.tokens[i].kind != TokenKind::string) return {};
    texts.push_back(s.name(i));
  }
  return texts;
}

std::optional<FunctionTrigger> decode_function(const ParsedStatement& s) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const auto source = s.is(i, "BEGIN") ? mark_text(gap_behind(s, i), trigger_source_begin) : std::nullopt;
    if (!source) continue;
    FunctionTrigger out{std::string{*source}};
    if (s.at(i + 4) != cannot_run) return out;  // earlier releases have the function's steps here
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

TriggerDescriptor TriggerDescriptor::decode(std::string_view create) {
  const ParsedStatement s = parse_statement(create);
  TriggerDescriptor out{.function = decode_function(s), .note = decode_note(s)};
  out.is_disabled = out.function && mark_text(gap_behind(s, s.tokens.size() - 2), trigger_state_begin) == "disabled";
  const size_t on = find_word(s, {0, s.tokens.size()}, "ON");
  for (const std::string_view event : {"INSERT", "UPDATE", "DELETE"})
    if (find_word(s, {0, on}, event) < on) out.event = event;
  // SQLite has no such event, so it is written as DELETE, and in the name.
  if (out.function && out.event == "DELETE" && !s.head.object.empty() && s.head.object.back().ends_with(", truncate"))
    out.event = "TRUNCATE";
  out.uses = ExpressionUses::decode(s, on);
  return out;
}

std::string TriggerDescriptor::encode_note(std::string_view name, std::string_view table, const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) list += (list.empty() ? "" : ", ") + quote_text(text);
  return fmt::format("CREATE TRIGGER {} {} {} BEGIN SELECT {}; END", quote_name(name), note_event, quote_name(table), list);
}

std::string with_trigger_state(std::string_view create, bool is_disabled) {
  const ParsedStatement s = parse_statement(create);
  return with_mark_behind(s, s.tokens.size() - 2, trigger_state_begin, is_disabled ? "disabled" : "");
}

const TriggerDescriptor& descriptor_of(const Trigger& trigger) {
  return trigger.decoded.of(trigger.sql, [&] { return TriggerDescriptor::decode(trigger.sql); });
}

}  // namespace ddb::sql
