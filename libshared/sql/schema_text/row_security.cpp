#include "sql/schema_text/row_security.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

/// By Kind. They are stored.
constexpr std::array<std::string_view, 3> note_kinds{"enabled", "forced", "policy"};

std::string note_text(SecurityNote note, std::string_view name, std::string_view table, bool on_partition) {
  note.texts.emplace(note.texts.begin(), note_kinds.at(static_cast<size_t>(note.kind)));
  return TriggerDescriptor::encode_note(name, table, note.texts, on_partition);
}

SecurityNote note_of(const Policy& policy) {
  SecurityNote note{
      SecurityNote::Kind::policy,
      {policy.name, policy.command, policy.permissive ? "permissive" : "restrictive", policy.visible, policy.check}};
  note.texts.insert(note.texts.end(), policy.roles.begin(), policy.roles.end());
  return note;
}

}  // namespace

std::optional<SecurityNote> SecurityNote::of(const Trigger& trigger) {
  std::vector<std::string> texts = descriptor_of(trigger).note;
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
  return note_text(*this, name, table, schema.find_view(table) != nullptr);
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

std::optional<Policy> Policy::of(const Trigger& stored) {
  constexpr ptrdiff_t first_role = 5;
  const auto note = SecurityNote::of(stored);
  if (!note || note->kind != SecurityNote::Kind::policy || std::ssize(note->texts) <= first_role) return std::nullopt;
  const std::vector<std::string>& texts = note->texts;
  return Policy{texts[0],    texts[1], texts[2] == "permissive", texts[3], texts[4], {texts.begin() + first_role, texts.end()},
                stored.name, stored.id};
}

std::string Policy::create_text(const Schema& schema, std::string_view table) const {
  return note_of(*this).create_text(schema, table);
}

std::string Policy::text_in_place_of(const Trigger& stored) const {
  return note_text(note_of(*this), stored.name, stored.table, parse_statement(stored.sql).is(3, "INSTEAD"));
}

std::vector<Policy> policies_of(const Schema& schema, std::string_view table) {
  std::vector<Policy> out;
  for (const Trigger* const trigger : schema.triggers_of(table))
    if (auto policy = Policy::of(*trigger)) out.push_back(*std::move(policy));
  return out;
}

RowSecurity RowSecurity::of(const Schema& schema, std::string_view table) {
  return {.enabled = !security_notes(schema, table, SecurityNote::Kind::enabled).empty(),
          .forced = !security_notes(schema, table, SecurityNote::Kind::forced).empty()};
}

std::optional<Table> secured_partition(const Schema& schema, const View* view) {
  const auto* const partition = view != nullptr ? object_as<PartitionDescriptor>(*view) : nullptr;
  const Table* const root = partition != nullptr ? schema.find_table(partition->root) : nullptr;
  if (root == nullptr || !RowSecurity::of(schema, view->name).enabled) return std::nullopt;
  Table table = *root;
  table.id = view->id, table.name = view->name, table.identity = view->identity;
  return table;
}

std::string locked_clause() { return " " + std::string{locked_mark}; }

bool is_locked_source(const ParsedStatement& s, size_t name) { return has_mark(gap_behind(s, name), locked_mark); }

}  // namespace ddb::sql
