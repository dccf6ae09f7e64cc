#include "sql/rewrite/stage_trigger.hpp"

#include "sql/rewrite/chosen_change.hpp"
#include "sql/rewrite/counter_changes.hpp"
#include "sql/rewrite/explicit_collations.hpp"
#include "sql/rewrite/read_names.hpp"
#include "sql/rewrite/row_lists.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

Subtree query_of_call(std::string_view function, build::Subtrees arguments) {
  return build::query({.results = {build::call(function, std::move(arguments))}});
}

/// Rows are paged in by statements of their own, which SQLite's changes() would be about.
bool asks_for_changes(const ParsedStatement& s, const TriggerHead& trigger) {
  for (size_t i = trigger.begin; i < s.tokens.size(); ++i)
    if (s.is_name(i) && same_name(s.name(i), "changes")) return true;
  return false;
}

Subtree count_step(bool is_over) { return query_of_call(unquote(internal::count_function), {build::integer(is_over ? 1 : 0)}); }

}  // namespace

void add_trigger_condition(const ParsedStatement& s, const Subtree& condition, Replacements& changes) {
  const SyntaxNode& definition = *s.tree().root();
  if (definition[0].is_expression())
    return changes.wrap(definition[0], [=](const Subtree& own) { return build::all_of({condition, own}); });
  const size_t begin = definition[0].span.first - 1;
  changes.splice(definition, {begin, begin}, {build::word("WHEN"), {.child = condition}});
}

RewrittenTrigger rewrite_trigger(std::string_view sql, const Schema& schema) {
  return rewrite_trigger(parse_statement(sql), schema, [](const DmlHead&) { return LoadedOnce{}; });
}

RewrittenTrigger rewrite_trigger(const ParsedStatement& s, const Schema& schema,
                                 const std::function<LoadedOnce(const DmlHead&)>& once) {
  RewrittenTrigger out{R"(SELECT * FROM "a trigger is nested too deeply")", {}, {}, {}};
  const SyntaxNode* const definition = s.tree().root();
  if (definition == nullptr) return out;
  const TriggerHead trigger = parse_trigger(s);
  Replacements changes{s};
  replace_names(s, schema, changes);
  keep_row_lists_whole(s, schema, changes);
  keep_explicit_collations(s, changes);
  avoid_sqlite_bugs(s, schema, changes);
  if (const Table* const on = schema.find_table(s.own_name(trigger.table))) {
    changes.splice(*definition, trigger.table, {build::quoted(stage_name(on->name))});
    // The trigger's own rows are the user's doing only in the real pass.
    add_trigger_condition(s, build::infix(build::call(unquote(internal::live_function), {}), "=", build::integer(1)), changes);
  }
  const bool counts = asks_for_changes(s, trigger);
  for (bool is_first = true; const SyntaxNode* const step : definition->children) {
    if (step->is_expression()) continue;
    if (std::exchange(is_first, false) && counts) changes.add_before(*step, count_step(false));
    if (sets_new_values(s, step->span)) changes.replace(*step, build::fill<"SELECT 1">());
    if (!step->is(NodeKind::change)) continue;
    if (counts) changes.add_behind(*step, count_step(true));
    const Head head = parse_head(s, step->span);
    const Table* const table = schema.find_table(head.dml.table);
    if (table == nullptr) {
      rewrite_counter_change(s, head, changes);
      out.views.push_back(head.dml.table);
      continue;
    }
    if (const auto load = move_to_stage(s, head, *table, changes, Place::trigger, once(head.dml))) {
      if (load->chooses) changes.add_before(*step, query_of_call(chosen_names().choose, {}));
      changes.add_before(*step, load->query);
    }
    out.writes.push_back(table->id);
    if (needs_claims(head.dml, *table)) out.claims.push_back(table->id);
  }
  out.text = changes.statement()->text;
  return out;
}

}  // namespace ddb::sql
