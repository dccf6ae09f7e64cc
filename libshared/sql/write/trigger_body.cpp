#include "sql/write/trigger_body.hpp"

#include <algorithm>
#include <map>

#include "sql/bind/sources.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/tree/pattern.hpp"
#include "sql/tree/replacements.hpp"
#include "sql/write/routines.hpp"

namespace ddb::sql {

namespace {

bool replaces_change(const Trigger& trigger, const ParsedStatement& s, const TriggerHead& head) {
  return trigger.is_rule() && (head.when.empty() || s.cut(head.when) == temporary_trigger_guard) && !head.is_after;
}

/// A parameter that compares as the column does. `converts`: the row has not been written yet, so its values lack their affinities.
Subtree field_value(size_t number, const Column* column, bool converts) {
  Subtree value = build::parameter(number);
  if (column == nullptr) return value;
  const char* const type = column->affinity == Affinity::text ? "TEXT" : column->affinity == Affinity::real ? "REAL" : "NUMERIC";
  if (converts && column->affinity != Affinity::blob)
    value = build::fill<"iif(_1 = _2, _1, _2)">(build::cast(value, type), value);
  return column->collation == Collation::binary ? value : build::collate(value, collation_name(column->collation));
}

/// RAISE(kind[, message]) becomes a call, to which a name as the message is a text.
void replace_raise(const ParsedStatement& s, const SyntaxNode& raise, Replacements& changes) {
  const size_t word = raise.token + 2;
  const Raise kind = s.is(word, "IGNORE")     ? Raise::ignore
                     : s.is(word, "FAIL")     ? Raise::fail
                     : s.is(word, "ROLLBACK") ? Raise::rollback
                                              : Raise::abort;
  if (!raise.children.empty() && s.is_identifier(raise[0].span.first) && raise[0].span.last == raise[0].span.first + 1)
    changes.replace(raise[0], build::text(s.name(raise[0].token)));
  changes.wrap(raise, [kind](const Subtree& own) {
    build::Subtrees arguments = own.children();
    arguments.insert(arguments.begin(), build::integer(std::to_underlying(kind)));
    return build::call(unquote(internal::raise_function), std::move(arguments));
  });
}

/// Returns the SELECT of a step that holds the RETURNING of the change before it; nullptr: it is another step.
const SyntaxNode* returning_select(const ParsedStatement& s, TokenSpan step) {
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::select) && node.span.first == step.first && node.child(NodeKind::from) != nullptr &&
        s.cut({step.last - 3, step.last}) == rule_returning_guard)
      return &node;
  return nullptr;
}

/// Takes that SELECT's label from the columns of its list, because RETURNING knows no alias.
void name_by_table(const ParsedStatement& s, const SyntaxNode& select, const std::string& table, Replacements& changes) {
  const std::string label = s.name(select.child(NodeKind::from)->span.last - 1);
  for (const SyntaxNode* const node : nodes_within(s, select[0].span)) {
    const size_t at = qualifier_of(*node);
    if (at == SyntaxNode::no_token || !same_name(s.name(at), label)) continue;
    node->is(NodeKind::star) ? changes.replace(*node, build::star()) : changes.rename(at, table);
  }
}

}  // namespace

TriggerBody::TriggerBody(const Trigger& trigger, const Schema& schema, const std::function<bool(const std::string&)>& is_hidden) {
  const std::string sql = runnable_sql(trigger);
  const ParsedStatement s = parse_statement(sql);
  const TriggerHead head = parse_trigger(s);
  is_rule = trigger.is_rule(), is_before = !head.is_after, replaces = replaces_change(trigger, s, head);
  const Table* const table = schema.find_table(trigger.table);
  if (s.tree().root() == nullptr) {  // SQLite will refuse it, which is better than to skip it
    steps.push_back({.verb = {}, .rest = failing_query("the trigger is nested too deeply"), .fields = {}});
    return;
  }
  Replacements changes{s};
  for (const SyntaxNode& node : s.tree().nodes()) {
    const bool names_relation = (node.is_relation() && node.common_table == nullptr) || node.is(NodeKind::target);
    if (names_relation && node.token == node.span.first && is_hidden(s.name(node.token))) changes.qualify(node, "main");
    if (node.is(NodeKind::call) && s.is(node.token, "RAISE")) replace_raise(s, node, changes);
  }
  const auto take_fields = [&](TokenSpan span, Step& step) {
    for (const RowReference& field : row_references(s, span)) {
      const SyntaxNode& node = *s.tree().at(field.token);
      if (!node.is(NodeKind::column)) continue;
      step.fields.push_back({field.is_new, field.column});
      const Column* const column = table == nullptr ? nullptr : table->find_column(field.column);
      changes.replace(node, field_value(step.fields.size(), column, field.is_new && is_before));
    }
  };
  const std::span<const SyntaxNode* const> parts = s.tree().root()->children;
  for (size_t i = 0; i < parts.size(); ++i) {
    const SyntaxNode& part = *parts[i];
    if (sets_new_values(s, part.span)) continue;
    Step& step = part.is_expression() ? condition.emplace(Step{}) : steps.emplace_back(Step{});
    take_fields(part.span, step);
    if (part.is_expression()) {
      step.rest = print(build::fill<"SELECT 1 WHERE _1">(changes.of(part)));
      continue;
    }
    const Head statement = parse_head(s, part.span);
    step.kind = statement.kind;
    if (step.kind == StatementKind::insert || step.kind == StatementKind::update) {
      const TokenSpan verb{part.span.first, part.span.first + (s.is(part.span.first + 1, "OR") ? 3 : 1)};
      step.verb = s.cut(verb);
      changes.splice(part, verb);
    }
    if (const SyntaxNode* const returned = replaces && i + 1 < parts.size() ? returning_select(s, parts[i + 1]->span) : nullptr) {
      name_by_table(s, *returned, statement.dml.table, changes);
      take_fields((*returned)[0].span, step);
      changes.add_clause(part, part.span.last, changes.of((*returned)[0]));
      step.returns = true, ++i;
    }
    step.rest = print(changes.of(part));
  }
}

std::set<std::string> relations_with_bodies(const Schema& schema, const std::set<std::string>& with_programs,
                                            const std::vector<const Trigger*>& bodies) {
  std::set<std::string> out;
  const auto may_be_one = [](const Trigger* trigger) { return trigger->is_rule() || calls_routine(trigger->sql); };
  if (bodies.empty() || (with_programs.empty() && std::ranges::none_of(bodies, may_be_one))) return out;
  std::multimap<std::string, std::string> writers;  // by what they change: the relations of these triggers
  std::map<std::string, bool> first_rule_is_also;   // by relation
  for (const Trigger* const trigger : bodies) {
    const ParsedStatement s = parse_statement(trigger->sql);
    const TriggerHead head = parse_trigger(s);
    const std::string host = to_lower(trigger->table);
    for (const TokenSpan span : head.body) writers.emplace(to_lower(parse_head(s, span).dml.table), host);
    // SQLite never sees the rows of a view that has a program.
    const bool shares_view = with_programs.contains(host) && !head.instead_of.empty();
    if (shares_view || effects_of(s, s.all()).calls_volatile_routine || replaces_change(*trigger, s, head)) out.insert(host);
    // SQLite would run the rule of a temporary table for COPY and TRUNCATE too.
    if (trigger->is_rule() && host.starts_with(temporary_prefix)) out.insert(host);
    // SQLite would skip the ALSO rules for a row that an INSTEAD rule takes.
    if (trigger->is_rule() && first_rule_is_also.emplace(host, head.is_after).first->second != head.is_after) out.insert(host);
  }
  std::multimap<std::string, std::string> parents;  // by the child that their changes act on
  for (const ForeignKey& key : foreign_keys(schema))
    if (key.on_delete != KeyAction::no_action || key.on_update != KeyAction::no_action)
      parents.emplace(to_lower(key.child->name), to_lower(key.parent_name));
  std::vector<std::string> todo{out.begin(), out.end()};
  todo.insert(todo.end(), with_programs.begin(), with_programs.end());
  for (std::set<std::string> seen; !todo.empty();) {
    const std::string name = std::move(todo.back());
    todo.pop_back();
    if (!seen.insert(name).second) continue;
    for (auto [at, end] = writers.equal_range(name); at != end; ++at) out.insert(at->second), todo.push_back(at->second);
    for (auto [at, end] = parents.equal_range(name); at != end; ++at) todo.push_back(at->second);
  }
  return out;
}

}  // namespace ddb::sql
