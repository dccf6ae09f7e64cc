#include "pg/define/rule_text.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/read_definition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/define/rule.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/same_steps.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg::define {

namespace {

constexpr std::string_view skipping_step = "SELECT RAISE(IGNORE)", idle_step = "SELECT 1";

bool is_on_view(const RuleCommand& rule, const sql::Schema& schema) {
  const sql::Table* const table = schema.find_table(rule.table);
  return table == nullptr || schema.temporary_views.contains(table->id);
}

std::string translated_rule(const RuleCommand& rule, Reading reading) {
  const sql::Table* const table = reading.schema.find_table(rule.table);
  const bool of_view = is_on_view(rule, reading.schema), is_temporary = table != nullptr && table->id >= temporary_ids;
  std::string text = fmt::format("CREATE {}TRIGGER {} {} {} ON {}{}{} BEGIN", is_temporary ? "TEMP " : "",
                                 sql::quote_name(stored_rule(rule.name, rule.table)),
                                 of_view ? "INSTEAD OF" : (rule.instead ? "BEFORE" : "AFTER"), rule.event,
                                 sql::quote_name(rule.table), rule.condition.empty() ? "" : " WHEN ", rule.condition);
  for (const std::string& one : rule.statements) text += " " + one + ";";
  if (rule.instead && !of_view) text += fmt::format(" {};", skipping_step);
  else if (rule.statements.empty()) text += fmt::format(" {};", idle_step);
  reading.text = text += " END";
  return must(trigger_in_sqlite(reading));
}

/// The trigger's condition and steps, without those that translated_rule() adds.
sql::RuleSource source_from_sql(const sql::Trigger& rule) {
  const sql::ParsedStatement s = sql::parse_statement(rule.sql);
  const sql::TriggerHead head = sql::parse_trigger(s);
  sql::RuleSource out{.condition = head.when.empty() ? "" : std::string{s.cut(head.when)}};
  for (const sql::TokenSpan step : head.body) out.actions.emplace_back(s.cut(step));
  if (head.is_before && !out.actions.empty()) out.actions.pop_back();
  std::erase(out.actions, idle_step);
  return out;
}

std::string create_rule(const sql::Trigger& rule, const sql::RuleSource& source, const sql::Schema& schema) {
  const auto& [condition, actions] = source;
  const std::string list = fmt::format("{}", fmt::join(actions, ";\n  "));
  return fmt::format("CREATE RULE {} AS\n    ON {} TO {}{}{} DO {} {};", shown_identifier(rule.identity.name),
                     descriptor_of(rule).event, shown_place(place_of(schema, rule.table), true),
                     condition.empty() ? "" : "\n   WHERE ", condition, is_instead(rule) ? "INSTEAD" : "",
                     actions.empty() ? "NOTHING" : (actions.size() == 1 ? list : "( " + list + ";\n)"));
}

}  // namespace

bool has_valid_source(const sql::Trigger& rule, const sql::Schema& schema, const Zone& zone) {
  if (!descriptor_of(rule).rule) return false;
  const std::string text = create_rule(rule, *descriptor_of(rule).rule, schema);
  const Reading reading{.text = text, .schema = schema, .zone = zone};
  const auto tree = Tree::of(text);
  if (!tree) return false;
  const auto again = caught([&] { return translated_rule(read_rule(tree->root(), rule.table, reading), reading); });
  return again && sql::have_same_steps(*again, rule.sql);
}

std::string rule_from_source(const sql::Trigger& rule, const sql::RuleSource& source, Reading reading) {
  const std::string text = create_rule(rule, source, reading.schema);
  reading.text = text;
  const Tree tree = must(Tree::of(text));
  const std::string trigger = translated_rule(read_rule(tree.root(), rule.table, reading), reading);
  return sql::placed_trigger(with_rule_source(trigger, source), rule.table, descriptor_of(rule).marks);
}

std::string stored_rule(std::string_view name, std::string_view table) { return fmt::format("rule {} on {}", name, table); }

std::string rule_trigger(const RuleCommand& rule, const Reading& reading) {
  const std::string trigger = translated_rule(rule, reading);
  const auto translated = [&] { return std::optional{trigger}; };
  const auto qualified = [&](std::string_view head, const std::string& part) {
    const std::string text = std::string{head} + part;
    if (!reading.path) return part;
    return qualified_names(text, reading.schema, *reading.path, Spelling::qualified, translated).substr(head.size());
  };
  sql::RuleSource source{.condition = qualified("SELECT ", rule.condition)};
  for (const std::string& action : rule.actions) source.actions.push_back(qualified("", action));
  return with_rule_source(trigger, source);
}

bool is_instead(const sql::Trigger& rule) { return !sql::parse_trigger(sql::parse_statement(rule.sql)).is_after; }

std::string shown_rule(const sql::Trigger& rule, const sql::Schema& schema, const Zone& zone,
                       const std::vector<std::string>& path) {
  const sql::RuleSource source = has_valid_source(rule, schema, zone) ? *descriptor_of(rule).rule : source_from_sql(rule);
  return shown_to(shown_definition(create_rule(rule, source, schema), schema), schema, path);
}

}  // namespace ddb::pg::define
