#include "sql/write/trigger_body.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sql/bind/sources.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/write/routines.hpp"

namespace ddb::sql {

namespace {

bool is_rule(const Trigger& trigger) { return trigger.identity.kind == ObjectKind::rule; }

bool replaces_change(const Trigger& trigger, const ParsedStatement& s, const TriggerHead& head) {
  return is_rule(trigger) && (head.when.empty() || s.cut(head.when) == temporary_trigger_guard) && !head.is_after;
}

/// A parameter that compares as the column does. `converts`: the row has not been written yet, so its values lack their affinities.
std::string field_text(size_t number, const Column* column, bool converts) {
  std::string text = fmt::format("?{}", number);
  if (column == nullptr) return text;
  const char* const type = column->affinity == Affinity::text ? "TEXT" : column->affinity == Affinity::real ? "REAL" : "NUMERIC";
  if (converts && column->affinity != Affinity::blob)
    text = fmt::format("iif(CAST({0} AS {1}) = {0}, CAST({0} AS {1}), {0})", text, type);
  return column->collation == Collation::binary ? text : fmt::format("({} COLLATE {})", text, collation_name(column->collation));
}

/// RAISE(kind[, message]) at this token.
void replace_raise(const ParsedStatement& s, size_t i, Edits& edits) {
  const Raise kind = s.is(i + 2, "IGNORE")     ? Raise::ignore
                     : s.is(i + 2, "FAIL")     ? Raise::fail
                     : s.is(i + 2, "ROLLBACK") ? Raise::rollback
                                               : Raise::abort;
  edits.replace(s.tokens[i].offset, s.tokens[i + 2].end(),
                fmt::format("{}({}", internal::raise_function, static_cast<int>(kind)));
  if (kind != Raise::ignore && s.is_identifier(i + 4) && s.symbol(i + 5, ")"))
    edits.replace(s.tokens[i + 4].offset, s.tokens[i + 4].end(), quote_text(s.name(i + 4)));
}

/// Returns the SELECT of a step that holds the RETURNING of the change before it; nullptr: it is another step.
const SyntaxNode* returning_select(const ParsedStatement& s, TokenSpan step) {
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::select) && node.span.first == step.first && node.child(NodeKind::from) != nullptr &&
        s.cut({step.last - 3, step.last}) == rule_returning_guard)
      return &node;
  return nullptr;
}

/// Makes that SELECT's list a clause of the change, where SQLite knows no alias. Returns the end of the list.
size_t join_returning(const ParsedStatement& s, const SyntaxNode& select, const std::string& table, Edits& edits) {
  const TokenSpan list = select[0].span;
  const std::string label = s.name(select.child(NodeKind::from)->span.last - 1);
  edits.replace(s.tokens[select.span.first - 1].offset, s.tokens[select.span.first].end(), " RETURNING ");
  for (const SyntaxNode& node : s.tree().nodes())
    if (const size_t at = qualifier_of(node); at >= list.first && at < list.last && same_name(s.name(at), label))
      edits.replace(s.tokens[at].offset, s.tokens[at + 1].end(), node.is(NodeKind::star) ? "" : quote_name(table).append("."));
  return list.last;
}

}  // namespace

TriggerBody::TriggerBody(const Trigger& trigger, const Schema& schema, const std::function<bool(const std::string&)>& is_hidden) {
  const std::string sql = runnable_sql(trigger);
  const ParsedStatement s = parse_statement(sql);
  const TriggerHead head = parse_trigger(s);
  is_rule = sql::is_rule(trigger), is_before = !head.is_after, replaces = replaces_change(trigger, s, head);
  const Table* const table = schema.find_table(trigger.table);
  Edits edits{s.text};
  const auto qualify = [&](size_t name) {
    if (is_hidden(s.name(name))) edits.insert(s.tokens[name].offset, "main.");
  };
  for (const SourceName& source : sources_of(s))
    if (source.schema == source.name) qualify(source.name);
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::call) && s.is(node.token, "RAISE")) replace_raise(s, node.token, edits);
  const auto step_of = [&](TokenSpan span, const Head& statement) {
    Step step{.kind = statement.kind, .verb = {}, .rest = {}, .fields = {}};
    if (step.kind == StatementKind::insert || step.kind == StatementKind::update) {
      const size_t behind = span.first + (s.is(span.first + 1, "OR") ? 3 : 1);
      step.verb = s.cut({std::exchange(span.first, behind), behind});
      qualify(statement.dml.target.first);
    }
    for (const RowReference& field : row_references(s, span)) {
      step.fields.push_back({field.is_new, field.column});
      const Column* const column = table == nullptr ? nullptr : table->find_column(field.column);
      edits.replace(field.begin, field.end, field_text(step.fields.size(), column, field.is_new && is_before));
    }
    step.rest = edits.apply(s.tokens[span.first].offset, s.tokens[span.last - 1].end());
    return step;
  };
  if (!head.when.empty()) {
    condition = step_of(head.when, {});
    condition->kind = StatementKind::select;
    condition->rest.insert(0, "SELECT 1 WHERE ");
  }
  for (size_t i = 0; i < head.body.size(); ++i) {
    TokenSpan span = head.body[i];
    if (sets_new_values(s, span)) continue;
    const Head statement = parse_head(s, span);
    const SyntaxNode* const returned = replaces && i + 1 < head.body.size() ? returning_select(s, head.body[i + 1]) : nullptr;
    if (returned != nullptr) span.last = join_returning(s, *returned, statement.dml.table, edits), ++i;
    steps.emplace_back(step_of(span, statement)).returns = returned != nullptr;
  }
}

std::set<std::string> relations_with_bodies(const Schema& schema, const std::set<std::string>& with_programs,
                                            const std::vector<const Trigger*>& bodies) {
  std::set<std::string> out;
  const auto may_be_one = [](const Trigger* trigger) { return is_rule(*trigger) || calls_routine(trigger->sql); };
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
    if (is_rule(*trigger) && host.starts_with(temporary_prefix)) out.insert(host);
    // SQLite would skip the ALSO rules for a row that an INSTEAD rule takes.
    if (is_rule(*trigger) && first_rule_is_also.emplace(host, head.is_after).first->second != head.is_after) out.insert(host);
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
