#include "pg/routine/rules.hpp"

#include <algorithm>

#include "pg/define/names.hpp"
#include "sql/catalog/schema_part.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::pg::routines {

namespace {

bool writes_before_row(const sql::Schema& schema, const sql::Trigger& trigger) {
  const auto command = trigger_command(trigger);
  const auto function =
      command && command->each_row && command->timing != "AFTER" ? Routine::find(schema, command->function) : std::nullopt;
  const sql::ParsedStatement s = sql::parse_statement(function ? std::string_view{function->body} : "");
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is(i, "INSERT") || s.is(i, "UPDATE") || s.is(i, "DELETE") || s.is(i, "EXECUTE") || s.is(i, "PERFORM") ||
        s.is(i, "CALL"))
      return true;
  return false;
}

}  // namespace

std::set<std::string> interpreted_rules(const sql::Schema& schema) {
  std::set<std::string> rules;
  const auto is_rule = [](const sql::Trigger& one) { return one.name.starts_with("rule ") && !one.sql.contains("BEGIN /* "); };
  for (bool more = true; std::exchange(more, false);) {
    for (const auto& [id, rule] : schema.triggers) {
      if (!is_rule(rule) || rules.contains(rule.sql)) continue;
      const auto leads_there = [&](const auto& entry) {
        const sql::Trigger& other = entry.second;
        const size_t body = rule.sql.find(" BEGIN ");
        return body != std::string::npos && sql::may_name(rule.sql, other.table) &&
               (rules.contains(other.sql) || writes_before_row(schema, other)) &&
               speaks_of(std::string_view{rule.sql}.substr(body), other.table);
      };
      if (rule.sql.contains("pg_call(") || std::ranges::any_of(schema.triggers, leads_there))
        more = rules.insert(rule.sql).second;
    }
  }
  return rules;
}

bool fire_rule(Host& host, const sql::Firing& firing, const Kind& row) {
  const sql::ParsedStatement s = sql::parse_statement(firing.trigger.sql);
  const auto run = [&](std::string_view before, sql::TokenSpan span) {
    sql::Edits edits{s.text};
    std::vector<sql::Parameter> parameters;
    for (size_t i = span.first; i + 2 < span.last; ++i) {
      if ((!s.is(i, "NEW") && !s.is(i, "OLD")) || !s.symbol(i + 1, ".")) continue;
      const std::span<const Value> values = s.is(i, "NEW") ? firing.new_row : firing.old_row;
      const auto field =
          std::ranges::find_if(*row.fields, [&](const NamedKind& one) { return sql::same_name(one.name, s.name(i + 2)); });
      const auto place = static_cast<size_t>(field - row.fields->begin());
      if (place >= values.size())
        stop("42703", "a rule of " + firing.trigger.table + " cannot read " + std::string{s.cut({i, i + 3})});
      parameters.push_back({{}, values[place]});
      edits.replace(s.tokens[i].offset, s.tokens[i + 2].end(), "?" + std::to_string(parameters.size()));
    }
    const std::string text = std::string{before} + edits.apply(s.tokens[span.first].offset, s.tokens[span.last - 1].end());
    return rows_of(host, *Statement::of_sql(text), parameters, nullptr, 0).count;
  };
  const size_t begin = sql::find_word(s, {0, s.tokens.size()}, "BEGIN"), when = sql::find_word(s, {0, begin}, "WHEN");
  if (when < begin && run("SELECT 1 WHERE ", {when + 1, begin}) == 0) return true;
  for (size_t first = begin + 1, i = first; i < s.tokens.size(); ++i) {
    if (s.is(i, "RAISE") && s.is(i + 2, "IGNORE")) return false;
    if (s.tokens[i].kind == sql::TokenKind::semicolon) run("", {std::exchange(first, i + 1), i});
  }
  return true;
}

}  // namespace ddb::pg::routines
