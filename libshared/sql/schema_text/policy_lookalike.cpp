#include "sql/schema_text/policy_lookalike.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/marks.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

constexpr std::string_view column_of_policies = "row_security_note";
constexpr std::array<std::string_view, 5> commands_of_policies{"all", "select", "insert", "update", "delete"};

/// True if the bodies of two triggers differ at most in spaces, comments and the case of keywords.
bool have_same_body(const ParsedStatement& a, const ParsedStatement& b) {
  const size_t in_a = parse_trigger(a).begin, in_b = parse_trigger(b).begin;
  if (a.tokens.size() - in_a != b.tokens.size() - in_b) return false;
  for (size_t i = 0; in_a + i < a.tokens.size(); ++i) {
    const std::string_view one = a.at(in_a + i), other = b.at(in_b + i);
    if (a.tokens[in_a + i].kind == TokenKind::word ? !equal_nocase(one, other) : one != other) return false;
  }
  return true;
}

/// policy_in() reads any stored text that it can. This also asks that no word is unknown, and that nothing was skipped.
bool is_printed_policy(const ParsedStatement& s) {
  if (s.head.temporary || (s.head.object.size() > 1 && !same_name(s.head.object.front(), "main"))) return false;
  // SQLite stores the text from the trigger's own name on.
  const auto policy = policy_in(
      {.name = "", .table = "", .sql = fmt::format("CREATE TRIGGER {}", s.cut({s.head.name.last - 1, s.tokens.size()}))});
  if (!policy || !std::ranges::contains(commands_of_policies, policy->command)) return false;
  const std::string printed = policy_trigger_text(*policy, "t", false);
  return have_same_body(s, parse_statement(printed));
}

/// No ordinary trigger has a use for a step such as SELECT 'enabled'.
bool begins_with_constant(const ParsedStatement& s) {
  const size_t begin = parse_trigger(s).begin;
  return s.is(begin + 1, "SELECT") && begin + 2 < s.tokens.size() && s.tokens[begin + 2].kind == TokenKind::string;
}

}  // namespace

bool is_unsealed_policy_lookalike(const ParsedStatement& s) {
  if (s.head.tag != "CREATE TRIGGER" || s.head.object.empty() || gap_behind(s, 0).contains(mark_seal)) return false;
  const auto is_that_column = [](const std::string& name) { return same_name(name, column_of_policies); };
  return std::ranges::any_of(parse_trigger(s).columns, is_that_column) && !is_printed_policy(s);
}

Result<void> check_policy_spelling(const ParsedStatement& s, const Schema& schema) {
  if (!is_unsealed_policy_lookalike(s)) return {};
  const Table* const table = schema.find_table(s.own_name(s.head.on_table));
  if (table != nullptr && table->find_column(column_of_policies) != nullptr && !begins_with_constant(s)) return {};
  return fail(SqlState::invalid_object_definition,
              fmt::format("trigger {} looks like row-level security, but would be an ordinary trigger", s.head.object.back()),
              "use CREATE POLICY or ALTER TABLE with psql, or copy the text exactly as .schema shows it");
}

}  // namespace ddb::sql
