#include "sql/schema/row_security.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

/// SQLite accepts a column that the table does not have, and never fires the trigger.
constexpr std::string_view note_event = " AFTER UPDATE OF row_security_note ON ";
/// By Kind. They are stored.
constexpr std::array<std::string_view, 3> note_kinds{"enabled", "forced", "policy"};

}  // namespace

std::optional<SecurityNote> SecurityNote::of(const Trigger& trigger) {
  if (!trigger.sql.contains(note_event)) return std::nullopt;
  const ParsedStatement s = parse_statement(trigger.sql);
  constexpr size_t body = 9;  // CREATE TRIGGER name AFTER UPDATE OF column ON table
  if (!s.is(body, "BEGIN") || !s.is(body + 1, "SELECT")) return std::nullopt;
  std::vector<std::string> texts;
  for (size_t i = body + 2; i < s.tokens.size(); i += 2) {
    if (s.is(i, "END")) break;
    if (s.tokens[i].kind != TokenKind::string) return std::nullopt;
    texts.push_back(s.name(i));
  }
  const auto* const kind = texts.empty() ? note_kinds.end() : std::ranges::find(note_kinds, texts.front());
  if (kind == note_kinds.end()) return std::nullopt;
  texts.erase(texts.begin());
  return SecurityNote{static_cast<Kind>(kind - note_kinds.begin()), std::move(texts), trigger.name, trigger.id};
}

std::string SecurityNote::create_text(const Schema& schema, std::string_view table) const {
  const std::string base = (kind == Kind::policy ? "policy " + texts.front() : "row security") + " on " + std::string{table};
  std::string name = base;
  const auto is_taken = [&](const auto& entry) { return same_name(entry.second.name, name); };
  for (int number = 2; std::ranges::any_of(schema.triggers, is_taken); ++number) name = base + " " + std::to_string(number);
  std::string out = "CREATE TRIGGER " + quote_name(name) + std::string{note_event} + quote_name(table) + " BEGIN SELECT " +
                    quote_text(note_kinds.at(static_cast<size_t>(kind)));
  for (const std::string& text : texts) out += ", " + quote_text(text);
  return out + "; END";
}

std::vector<SecurityNote> security_notes(const Schema& schema, std::string_view table, SecurityNote::Kind kind) {
  std::vector<SecurityNote> out;
  for (const Trigger* const trigger : schema.triggers_of(table))
    if (auto note = SecurityNote::of(*trigger); note && note->kind == kind) out.push_back(*std::move(note));
  return out;
}

bool has_security_notes(const Schema& schema) {
  return std::ranges::any_of(schema.triggers, [](const auto& entry) { return SecurityNote::of(entry.second).has_value(); });
}

std::string Policy::create_text(const Schema& schema, std::string_view table) const {
  SecurityNote note{SecurityNote::Kind::policy, {name, command, permissive ? "permissive" : "restrictive", visible, check}};
  note.texts.insert(note.texts.end(), roles.begin(), roles.end());
  return note.create_text(schema, table);
}

std::vector<Policy> policies_of(const Schema& schema, std::string_view table) {
  constexpr ptrdiff_t first_role = 5;
  std::vector<Policy> out;
  for (const auto& [kind, texts, trigger, id] : security_notes(schema, table, SecurityNote::Kind::policy))
    if (std::ssize(texts) > first_role)
      out.push_back({texts[0],
                     texts[1],
                     texts[2] == "permissive",
                     texts[3],
                     texts[4],
                     {texts.begin() + first_role, texts.end()},
                     trigger,
                     id});
  return out;
}

RowSecurity RowSecurity::of(const Schema& schema, std::string_view table) {
  return {.enabled = !security_notes(schema, table, SecurityNote::Kind::enabled).empty(),
          .forced = !security_notes(schema, table, SecurityNote::Kind::forced).empty()};
}

}  // namespace ddb::sql
