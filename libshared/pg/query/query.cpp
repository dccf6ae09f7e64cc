#include "pg/query/query.hpp"

#include <set>
#include <utility>

#include "pg/query/bind/bodies.hpp"
#include "pg/query/bind/statement.hpp"
#include "pg/query/plans.hpp"
#include "pg/query/rewrite/ahead.hpp"
#include "pg/query/rewrite/statement.hpp"
#include "pg/query/rewrite/with.hpp"
#include "pg/query/tree/change.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::queries {

namespace {

/// What a bound statement has that takes a pass of its own.
struct Survey {
  bool locks = false;
  bool calls = false;  // a user's VOLATILE function, itself
  bool view_calls = false;
  BodyEffects bodies = {};  // of those functions
  std::vector<const sql::Table*> temporary = {};
  ViewLocks view_locks = {};
};

Survey survey_of(const Select& bound, const Context& context) {
  Survey out;
  std::set<std::string> seen;
  const auto note_value = [&](const Value& value) {
    if (value.op == Op::user_call && value.callee->volatility == 'v' && !context.view &&
        seen.insert(value.callee->stored_name()).second)
      out.calls = true, out.bodies |= body_effects(context, *value.callee);
    return value.has(Trait::volatile_call) || value.has(Trait::subquery);
  };
  const auto note_source = [&](const From& from) {
    out.locks |= from.is_locked, out.view_calls |= from.own.has(Trait::volatile_call);
    if (from.view != nullptr && from.own.has(Trait::view_lock)) out.view_locks.merge(context.locks_of_view(*from.view));
    if (from.table != nullptr && from.table->id >= temporary_ids) out.temporary.push_back(from.table);
    return true;
  };
  walk(bound, {.value = note_value, .from = note_source});
  return out;
}

sql::StatementEffects statement_effects(const Effects& effects, const Survey& survey) {
  const BodyEffects& bodies = survey.bodies;
  return {.volatility = effects.volatility,
          .writes = effects.has(Trait::write),
          .calls_routine = effects.has(Trait::volatile_call),
          .calls_volatile_routine = effects.has(Trait::volatile_call),
          .routines_use_rows =
              !survey.calls || survey.view_calls || bodies.is_opaque || bodies.uses_sequence || !bodies.relations.empty(),
          .locks_rows = effects.has(Trait::view_lock)};
}

/// Returns the temporary tables that the statement reads and its functions may write.
std::set<uint64_t> tables_to_copy(const Survey& survey, const sql::Schema& schema) {
  std::set<uint64_t> out;
  for (const sql::Table* const table : survey.temporary)
    if (survey.bodies.is_opaque || survey.bodies.relations.contains(sql::to_lower(place_of(schema, table->name).name)))
      out.insert(table->id);
  return out;
}

bool is_one_row(const Select* rows) {
  return rows != nullptr && rows->shape == Select::Shape::values && rows->rows.size() == 1 && !rows->has_own_clauses();
}

Written::Head head_of(const Select& statement) {
  if (!statement.change) return {};
  constexpr std::array kinds{sql::StatementKind::insert, sql::StatementKind::update, sql::StatementKind::erase};
  return {kinds.at(static_cast<size_t>(statement.change->verb)), statement.change->target,
          statement.change->upsert && !is_one_row(statement.change->rows.get())};
}

void print_into(Written& out, const Select& statement, const Slots& slots, bool is_view) {
  Printed whole = is_view ? print(statement, slots, true) : print_with_tree(statement, slots);
  out.sql = std::move(whole.sql), out.parsed = std::move(whole.statement), out.parameter_count = whole.parameters;
  out.parameters_ascend = whole.parameters_ascend;
  if (out.modifying_ctes.empty()) return;
  for (size_t i = 0; i < statement.with.size(); ++i) out.parts.push_back(print_part(statement, i, slots));
  Select rest = statement;
  rest.with.clear();
  out.rest = sql::PrintedStatement{print_statement(rest, slots)};
}

/// A view is read by its name, with its owner's rights, so its rows cannot be chosen first: they are locked as they are read.
void add_view_locks(Written& out, const ViewLocks& locks, const Context& context) {
  out.view_locks = locks;
  for (const auto& [view, lock] : locks) {
    if (lock.never_waits && !context.view && !context.strictness.allows(sql::Leniency::awaited_lock))
      unsupported("reading a view with SKIP LOCKED or NOWAIT", std::string_view::npos, "put its query into the statement");
    out.lock_mode = std::max(out.lock_mode, lock.mode), out.locks_what_it_reads = true;
  }
}

void add_merge(Written& out, Rewriter& rewriter, const Merge& merge, const BodyEffects& bodies) {
  const std::string& table = merge.target.target;
  MergePlan plan = plan_merge(rewriter, merge);
  plan.calls_use_table =
      bodies.is_opaque || bodies.relations.contains(sql::to_lower(place_of(rewriter.context.schema, table).name));
  out.head = {.kind = sql::StatementKind::update, .changed = merge.actions.empty() ? "" : table};
  out.merge = std::make_shared<const MergePlan>(std::move(plan));
}

Written translated(const Node& node, size_t size, const Context& context) {
  StatementBinder binder{context, size};
  Select tree = binder.statement(node);
  const Survey survey = survey_of(tree, context);
  Written out{.sql = {},
              .parameters = std::move(binder.parameters),
              .head = head_of(tree),
              .effects = statement_effects(effects_of(tree), survey),
              .stars = std::move(binder.stars),
              .is_call = node.is("CallStmt"),
              .may_commit = node.is("CallStmt") && survey.bodies.may_commit,
              .gives_keys = binder.keys.may_be_null && !binder.keys.has_default};
  if (!binder.view_paths.all.empty()) out.view_paths = std::make_shared<const sql::ViewPaths>(std::move(binder.view_paths));
  const bool has_columns = out.is_call ? !tree.from.empty() : !binder.merge;
  const size_t rows_max = context.variables != nullptr && !binder.merge ? context.variables->rows_max : 0;
  const auto defining = survey.bodies.defines && node.is("SelectStmt") && !survey.locks ? shared(tree) : nullptr;

  if (survey.locks) tree = with_locked_relations(tree, context.schema, out.locked);
  out.effects.locks_rows |= !out.locked.empty();
  if (!out.is_call && (survey.bodies.defines || survey.bodies.is_opaque))
    tree = with_marked_calls(tree, [&](const Callee& callee) { return body_effects(context, callee).defines; });
  if (!out.is_call && survey.calls) tree = with_values_ahead(std::move(tree));
  StatementRewriter rewriter{
      {context.schema, context.zone, context.view, context.stored, false, context.strictness}, std::move(binder.aliases), size};
  tree = out.is_call ? rewriter.query(tree) : rewriter.statement(tree, rows_max);
  if (const auto tables = tables_to_copy(survey, context.schema); !tables.empty()) tree = with_copies_of(tree, tables);
  if (rewriter.has_changing_parts) out.modifying_ctes = order_of_parts(tree, context.schema);
  out.lock_mode = rewriter.locks.mode();
  out.locks_what_it_reads = rewriter.locks.locks_what_it_reads();
  out.minds_locks = rewriter.locks.minds_locks();
  out.locking = rewriter.locks.take(tree);
  if (!survey.view_locks.empty()) add_view_locks(out, survey.view_locks, context);

  print_into(out, tree, {}, context.view);
  if (binder.merge) add_merge(out, rewriter, *binder.merge, survey.bodies);
  if (defining && !rewriter.has_changing_parts && survey.view_locks.empty() && !context.keeps_tree)
    if (auto plan = plan_calls(rewriter, *defining, out.parameter_count, rows_max))
      out.calls = std::make_shared<const CallPlan>(*std::move(plan));
  for (size_t i = 0; has_columns && i < tree.targets.size(); ++i) {
    out.columns.push_back({tree.targets[i].name, tree.targets[i].value.kind});
    Kind& kind = out.columns.back().kind;
    if (kind.type == dynamic) kind.type = oid::unknown;
    kind.fields = record_fields(context.schema, kind);
  }
  if (!out.locking.empty() || context.keeps_tree) out.tree = shared(std::move(tree));
  return out;
}

}  // namespace

void Written::print_again() {
  parts.clear();
  print_into(*this, *tree, {}, false);
  if (head && tree->change && tree->change->upsert) head->upserts = true;  // it may have more rows now
  sql += as_of;
}

Written Written::with_slots(const Slots& slots) const {
  Written out{.sql = {},
              .head = head,
              .view_paths = view_paths,
              .effects = effects,
              .lock_mode = locks_what_it_reads ? lock_mode : env::LockMode::none,
              .modifying_ctes = modifying_ctes,
              .merge = merge};
  print_into(out, *tree, slots, false);
  return out;
}

std::expected<Written, Refusal> write_statement(const Node& statement, size_t size, const Context& context) try {
  return translated(statement, size, context);
} catch (Refusal& refusal) {
  return std::unexpected(std::move(refusal));
}

}  // namespace ddb::pg::queries
