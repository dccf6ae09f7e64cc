#include "sql/execute/plan.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "sql/condition/token_conditions.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/decimal_results.hpp"
#include "sql/parse/effects.hpp"
#include "sql/parse/explicit_collations.hpp"
#include "sql/parse/relation_names.hpp"
#include "sql/parse/row_lists.hpp"
#include "sql/parse/sources.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/sqlite_bugs.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/upsert.hpp"
#include "sql/read/long_conditions.hpp"
#include "sql/schema_text/firing_triggers.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/schema_text/view_path.hpp"
#include "sql/write/new_values.hpp"
#include "sql/write/pieces.hpp"
#include "sql/write/plain_stage.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {
namespace {

/// Returns the id of the partition whose condition this is; zero: it is that of none.
uint64_t partition_selected_by(const Schema& schema, const Table& root, std::string_view where) {
  if (!descriptor_of(root).partition_key || !has_partition_condition(where)) return 0;
  const std::vector<Partition> all = partitions_of(schema, root.name);
  const auto found = std::ranges::find(all, where, &Partition::condition);
  return found == all.end() ? 0 : found->id;
}

/// They may all be nested, and SQLite's code generator recurses.
constexpr size_t selects_max = 600;

std::vector<ColumnInfo> columns_of(const Query& query) {
  std::vector<ColumnInfo> columns;
  for (int i = 0; i < query.columns(); ++i) {
    const char* type = sqlite3_column_decltype(query.get(), i);
    columns.push_back({without_volatile_marks(strip_stage_names(sqlite3_column_name(query.get(), i))), type == nullptr ? "" : type});
  }
  return columns;
}

SqlError error_at(const ParsedStatement& s, size_t offset, Error error) {
  SqlError out = to_sql_error(std::move(error));
  out.position = position_at(s.text, offset);
  return out;
}

Plan plan_of(const ParsedStatement& s) {
  Plan plan;
  plan.kind = s.head.kind;
  plan.tag = s.head.tag;
  plan.parameters = parameter_names(s);
  plan.on_conflict = s.head.dml.on_conflict;
  return plan;
}

bool has_call(const ParsedStatement& s, TokenSpan span, std::string_view function) {
  return s.tree().may_have(span, [&](const SyntaxNode& node) { return node.is(NodeKind::call) && s.is(node.token, function); });
}

/// SQLite runs a subquery of SET or RETURNING once if it does not depend on the row, but again for each piece.
bool has_volatile_query(const ParsedStatement& s, const DmlHead& change, VolatileCalls&& calls) {
  const auto is_volatile = [&](const SyntaxNode& node) { return node.is(NodeKind::subquery) && calls.in(node.span); };
  return s.tree().may_have(change.set, is_volatile) || s.tree().may_have(change.returning, is_volatile);
}

/// P16: each key that the change writes belongs to a row that it has read, unless it has read nothing yet. Another key would count as
/// unchanged since the reused timestamp, and an earlier commit there would fail the transaction.
bool reads_before_it_writes(const ParsedStatement& s, const Table& table) {
  if (table.text || (s.head.kind == StatementKind::insert && count_selects(s) > 0)) return false;
  const Assigned assigned = assigned_by(s);
  return assigned == nullptr || std::ranges::all_of(*assigned, [&](const std::string& name) {
           const Column* const column = table.find_column(name);
           return column != nullptr && std::ranges::count(table.key_columns(), column->id, &KeyColumn::column) == 0;
         });
}

RowEvents events_of(const Head& head, const Table& table) {
  const bool may_replace = head.dml.on_conflict == OnConflict::replace || descriptor_of(table).has_conflict_clause;
  return {.inserts = head.kind == StatementKind::insert,
          .updates = head.kind == StatementKind::update || !head.dml.upsert.empty(),
          .deletes = head.kind == StatementKind::erase || may_replace};
}

bool is_marked_call(const ParsedStatement& s, const SyntaxNode& node) {
  return node.is(NodeKind::call) && s.is(node.token, call_function) && node.children.size() > 1 &&
         s.name(node[1].span.first).starts_with(once_mark);
}

/// RT5. These are called once, so they need not see the rows that the statement writes.
bool has_only_marked_calls(const ParsedStatement& s) {
  bool found = false;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::call) || !s.is(node.token, call_function)) continue;
    if (!is_marked_call(s, node)) return false;
    found = true;
  }
  return found;
}

IsTemporary names_of(const Temporary& temporary) {
  if (!temporary.used()) return {};
  return [&temporary](std::string_view name) { return temporary.owns({}, name); };
}

struct SchemaTraits {
  explicit SchemaTraits(const Schema& schema) {
    for (const auto& [id, view] : schema.views) forms = forms | MisleadingForms::of(parse_statement(view.sql), schema);
    for (const auto& [id, trigger] : schema.triggers) forms = forms | MisleadingForms::of(parse_statement(trigger.sql), schema);
    decimals = std::ranges::any_of(schema.tables, [](const auto& item) { return std::ranges::any_of(item.second.columns, is_decimal_column); });
  }
  MisleadingForms forms{false, false};
  bool decimals;
};

/// Whether each ON CONFLICT has DO NOTHING, or the condition CASE WHEN (...) THEN 0 ELSE raise_error(...) END, which is never true.
bool never_updates(const ParsedStatement& s, const DmlHead& head) {
  return std::ranges::all_of(upsert_clauses(s, head), [&](const UpsertClause& upsert) {
    const auto [first, last] = upsert.where;
    if (upsert.set.empty()) return true;
    if (upsert.where.empty() || !s.is(first, "CASE") || !s.is(first + 1, "WHEN") || !s.symbol(first + 2, "(")) return false;
    const size_t then = skip_parentheses(s, first + 2, last);
    return then + 4 < last && s.is(then, "THEN") && s.at(then + 1) == "0" && s.is(then + 2, "ELSE") && s.is(then + 3, "raise_error") &&
           skip_parentheses(s, then + 4, last) + 1 == last;
  });
}

}  // namespace

void Planner::use_schema(const Schema& stored) {
  const Schema& schema = temporary_.triggers().over(stored);
  by_text_.clear();
  kept_.clear();
  schema_ = &schema;
  const auto traits = schema.derived<SchemaTraits>();
  stored_forms_ = traits->forms;
  has_decimals_ = traits->decimals;
}

MisleadingForms Planner::forms_of(const ParsedStatement& s) {
  const MisleadingForms own = MisleadingForms::of(s, *schema_, names_of(temporary_)) | temporary_forms_, all = own | stored_forms_;
  if (s.head.kind == StatementKind::create) temporary_forms_ = own;
  const auto is_table = [&](const SourceName& source) { return schema_->find_view(s.name(source.name)) == nullptr; };
  const auto reads_only_tables = [&] { return s.head.kind == StatementKind::select && !temporary_.used() && std::ranges::all_of(sources_of(s), is_table); };
  return all == own || reads_only_tables() ? own : all;
}

std::shared_ptr<Plan> Planner::find(std::string_view sql, const ViewPaths* paths) {
  if (sql.size() > text_bytes_max) return nullptr;
  const auto found = by_text_.find(sql);
  if (found == by_text_.end()) return nullptr;
  kept_.splice(kept_.begin(), kept_, found->second);
  const std::shared_ptr<Plan>* plan = &found->second->plan;
  const auto has_paths = [&](const ViewPaths* own) { return own == paths || (own != nullptr && paths != nullptr && *own == *paths); };
  while (*plan != nullptr && ((*plan)->is_running || (*plan)->role != role_ || !has_paths((*plan)->view_paths.get())))
    plan = &(*plan)->next;
  return *plan;
}

std::shared_ptr<Plan> Planner::keep(const ParsedStatement& s, std::shared_ptr<Plan> shared) {
  if (s.text.size() > text_bytes_max || is_own_) return shared;
  shared->role = role_;
  if (view_paths_ != nullptr) shared->view_paths = std::make_shared<const ViewPaths>(*view_paths_);
  if (const auto known = by_text_.find(s.text); known != by_text_.end()) {
    if (find(s.text, view_paths_) == nullptr) shared->next = std::exchange(known->second->plan, shared);
    return shared;
  }
  kept_.push_front({std::string{s.text}, shared});
  by_text_.emplace(kept_.front().text, kept_.begin());
  if (kept_.size() > plans_max) {
    by_text_.erase(kept_.back().text);
    kept_.pop_back();
  }
  return shared;
}

bool Plan::is_busy() const { return is_running || sqlite3_stmt_busy(main.get()) != 0; }

SqlResult<std::shared_ptr<Plan>> Planner::make_own(const ParsedStatement& s, bool whole) {
  is_own_ = true, is_one_row_ = !whole;
  auto plan = make(s);
  is_own_ = is_one_row_ = false;
  return plan;
}

StatementEffects Planner::effects_with_temporary(const ParsedStatement& s) const {
  StatementEffects out = effects_of(s, *schema_);
  if (names_temporary(s) && temporary_.calls_routine()) out.calls_routine = out.calls_volatile_routine = true;
  return out;
}

void Planner::note_calls(const ParsedStatement& s, Plan& plan) const {
  plan.calls = plan.kind <= StatementKind::erase && plan.effects.calls_routine;
  if (!plan.calls) return;
  plan.has_cursors = plan.reads_relations = false;
  const SyntaxTree& tree = s.tree();
  const bool has_with = tree.root() != nullptr && tree.root()->child(NodeKind::with) != nullptr;
  for (const SourceName& source : sources_of(s)) {
    const std::string name = s.name(source.name);
    plan.has_cursors |= !has_with || tree.common_table_at(source.name) == nullptr;
    plan.reads_relations |= schema_->find_table(name) != nullptr || schema_->find_object(name) != nullptr || temporary_.owns({}, name);
  }
  plan.has_cursors |= plan.reads_relations;
  std::vector<TokenSpan> marks;  // inner ones first, and those that only read before all calls
  for (const SyntaxNode& node : tree.nodes()) {
    if (plan.kind != StatementKind::select || !node.is(NodeKind::call) || !s.is(node.token, internal::ahead_function)) continue;
    if (!has_call(s, {node.token + 1, node.span.last}, internal::ahead_function))
      marks.insert(has_call(s, node.span, call_function) ? marks.end() : marks.begin(), node.span);
  }
  plan.has_marked_calls = tree.may_have(s.all(), [&](const SyntaxNode& node) { return is_marked_call(s, node); });
  for (const auto [i, behind] : marks) {
    const size_t begin = s.tokens[i].offset, end = s.tokens[behind - 1].end();
    Edits edits{s.text};
    number_parameters(s, edits);
    auto ahead = Query::prepare(db_, "SELECT " + edits.apply(begin, end), true);
    if (!ahead) continue;  // it reads a part of WITH
    plan.ahead = *std::move(ahead);
    plan.behind = edits.apply(0, begin) + "?" + std::to_string(plan.parameters.size() + 1) + edits.apply(end, s.text.size());
    plan.has_cursors = tree.may_have({i, behind}, [](const SyntaxNode& node) { return node.is(NodeKind::from); });
    return;
  }
  if (plan.has_marked_calls) plan.behind = s.text;
}

SqlResult<void> Planner::note_programs(const ParsedStatement& s, RowChange::Target target, const Table* table, Plan& plan) const {
  if (is_one_row_ || plan.kind < StatementKind::insert || plan.kind > StatementKind::erase) return {};
  const DmlHead& d = s.head.dml;
  plan.triggers = programs_.of(d.table, table == nullptr && temporary_.owns(d.schema, d.table));
  const bool inserts = plan.kind == StatementKind::insert;
  const auto has_call = [](const Column& column) { return calls_routine(column.default_sql); };
  const bool by_default = inserts && (table != nullptr ? std::ranges::any_of(table->columns, has_call) : temporary_.calls_routine());
  plan.calls = by_default || plan.effects.calls_routine;
  if (!plan.triggers && !plan.calls) return {};
  plan.assigned = !s.head.dml.upsert.empty() && never_updates(s, s.head.dml) ? nullptr : assigned_by(s);
  plan.can_lift = false;
  const Event event = inserts ? Event::insert : plan.kind == StatementKind::update ? Event::update : Event::erase;
  const bool before = plan.triggers && (plan.triggers->needs_each_row(event) || (plan.assigned && plan.triggers->needs_each_row(Event::update)));
  if (!before && (!plan.calls || target == RowChange::Target::view)) return {};
  auto rows = RowChange::of(s, target, table, db_);
  if (!rows) return std::unexpected(rows.error());
  if (plan.calls) {
    const ParsedStatement source = parse_statement(rows->source);
    const StatementEffects effects = effects_with_temporary(source);
    plan.source_calls = (before ? effects.calls_volatile_routine : effects.calls_routine) && !has_only_marked_calls(source);
  }
  plan.fires_before = before;
  plan.rows = *std::move(rows);
  return {};
}

SqlResult<std::shared_ptr<Plan>> Planner::make(const ParsedStatement& s) {
  if (!is_blank(s.text.substr(s.tail))) {
    return std::unexpected(error_at(s, s.tail, {Code::usage, "more than one statement", "give one at a time", {}}));
  }
  if (const auto name = is_own_ ? std::nullopt : internal_name(s, *schema_)) {
    const std::string text{s.text.substr(name->offset, name->size)};
    return std::unexpected(error_at(s, name->offset, {Code::refused, "the name " + text + " is reserved", {}, {}}));
  }
  if (count_selects(s) > selects_max) {
    return std::unexpected(to_sql_error({SqlState::statement_too_complex, "a statement takes at most " + std::to_string(selects_max) + " SELECTs"}));
  }
  const Head head = explained_head(s);
  const DmlHead& dml = head.dml;
  if (const auto lost = misplaced_name(s, dml)) {
    const std::string name = s.name(lost->schema) + "." + s.name(lost->name);
    return std::unexpected(error_at(s, s.tokens[lost->schema].offset, no_such_table(name)));
  }
  const bool change = head.kind == StatementKind::insert || head.kind == StatementKind::update ||
                      head.kind == StatementKind::erase;
  if (s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter) return make_temporary(s);
  if (!change || dml.target.empty()) return make_select(s);
  const auto& hosts = temporary_.triggers().temporary_hosts();
  for (const std::string& host : hosts)
    if (auto ready = stages_.prepare(host, true); !ready) return std::unexpected(to_sql_error(ready.error()));
  if (temporary_.owns(dml.schema, dml.table)) {
    if (s.head.kind == StatementKind::explain) return make_select(s);
    return hosts.empty() ? make_temporary(s) : make_on_view(s, head, dml.table);
  }
  if (const Table* table = schema_->find_table(dml.table)) {
    const auto changed = is_one_row_ ? std::nullopt : with_new_values(s, head, *table, *schema_, programs_, db_);
    if (!changed) return std::unexpected(changed.error());
    if (*changed) return make_changed(s, **changed, *table);
    return must_convert(s, *table) ? make_typed(s, head, *table, s) : make_dml(s, head, *table, s);
  }
  if (schema_->find_object(dml.table) != nullptr) return make_on_view(s, head, dml.table);
  auto plan = make_select(s);  // SQLite says what is wrong with the target
  // What it takes all the same would be lost: it is about the session's connection.
  const bool lost = plan && s.head.kind == StatementKind::other && sqlite3_stmt_readonly((*plan)->main.get()) == 0;
  return lost ? std::unexpected(to_sql_error({Code::refused, "the statement is not supported", {}, {}})) : std::move(plan);
}

/// SQLite finds a read table, as all that modules give, under the name of any schema.
std::optional<SourceName> Planner::misplaced_name(const ParsedStatement& s, const DmlHead& change) const {
  std::vector<SourceName> names = sources_of(s);
  if (!change.schema.empty()) names.push_back({change.target.first, change.target.last - 1});
  for (const SourceName& one : names) {
    if (one.schema == one.name || same_name(s.name(one.schema), "main")) continue;
    const std::string name = s.name(one.name);
    const bool temporary = same_name(s.name(one.schema), "temp");
    if (!temporary || (schema_->find_table(name) != nullptr && !temporary_.owns({}, name))) return one;
  }
  return std::nullopt;
}

SqlError Planner::prepare_error(const ParsedStatement& s, const Edits& edits) const {
  Error error = sqlite_error(db_);
  const int offset = sqlite3_error_offset(db_);
  if (offset < 0) return to_sql_error(std::move(error));
  return error_at(s, edits.original_offset(static_cast<size_t>(offset)), std::move(error));
}

SqlResult<Query> Planner::prepare(const ParsedStatement& s, Edits& edits) {
  auto query = Query::prepare(db_, edits.apply(), true);
  if (!query) return std::unexpected(prepare_error(s, edits));
  return *std::move(query);
}

bool Planner::names_temporary(const ParsedStatement& s) const {
  return temporary_.used() && std::ranges::any_of(relation_names(s), [&](const RelationName& one) { return temporary_.owns({}, s.name(one.token)); });
}

SqlResult<std::shared_ptr<Plan>> Planner::make_query(const ParsedStatement& s, Edits& edits) {
  auto query = prepare(s, edits);
  if (!query) return std::unexpected(query.error());
  Plan plan = plan_of(s);
  plan.effects = effects_with_temporary(s);
  plan.reads_temporary = names_temporary(s);
  plan.columns = columns_of(*query);
  plan.main = *std::move(query);
  note_calls(s, plan);
  if (const DmlHead& d = s.head.dml; !d.target.empty()) {
    const bool is_table = temporary_.owns(d.schema, d.table) && !temporary_.text_of(d.table).empty();
    if (auto noted = note_programs(s, is_table ? RowChange::Target::temporary : RowChange::Target::view, nullptr, plan); !noted)
      return std::unexpected(noted.error());
  }
  if (plan.kind == StatementKind::select && !plan.calls) {
    plan.reuses_snapshot = true;
    if (!plan.reads_temporary) plan.by_key = ByKey::of(ByKeyForm::of_query(s, *schema_));
    auto totals = take_apart(s, *schema_, std::string{internal::totals_table} + std::to_string(next_totals_));
    if (totals && !temporary_.owns({}, totals->table->name)) plan.totals = TotalsQuery::prepare(db_, *std::move(totals), plan.main.columns());
    if (plan.totals) ++next_totals_;
    auto first = first_rows_of(s, *schema_);
    auto constants = first && !temporary_.owns({}, first->table->name) ? Query::prepare(db_, first->constants, true) : Query{};
    if (constants && *constants) plan.first = std::make_unique<FirstQuery>(*std::move(first), *std::move(constants));
  }
  return keep(s, std::move(plan));
}

bool Planner::is_decimal(const ParsedStatement& s, std::string_view column) const {
  bool found = false;
  for (const SyntaxNode& node : s.tree().nodes()) {
    const Table* const table = node.is_relation() || node.is(NodeKind::target) ? schema_->find_table(s.name(node.token)) : nullptr;
    const Column* const own = table == nullptr ? nullptr : table->find_column(column);
    if (own != nullptr && !is_decimal_column(*own)) return false;
    found = found || own != nullptr;
  }
  return found;
}

void Planner::fit_read_tables(const ParsedStatement& s, Edits& edits) const {
  balance_conditions(s, edits);
  replace_names(s, *schema_, edits);
  temporary_.triggers().replace_names(s, edits);
  replace_not_indexed(s, *schema_, edits);
  keep_row_lists_whole(s, *schema_, edits, temporary_.used());
  keep_explicit_collations(s, edits);
  avoid_sqlite_bugs(s, *schema_, edits, {options_.converts_values, names_of(temporary_), db_});
  VolatileCalls{db_, *schema_, s}.mark_comparisons(edits);
  if (has_decimals_ && !options_.tells_decimals) compare_as_numbers(s, [&](std::string_view column) { return is_decimal(s, column); }, edits);
}

SqlResult<std::shared_ptr<Plan>> Planner::make_select(const ParsedStatement& s) {
  Edits edits{s.text};
  fit_read_tables(s, edits);
  // Where a hidden column is out of reach, the expression was of another table.
  if (Edits with_tokens = edits; name_token_conditions(s, *schema_, with_tokens) && Query::prepare(db_, with_tokens.apply())) edits = std::move(with_tokens);
  return make_query(s, edits);
}

/// SQLite's own business but for the tables that it reads.
SqlResult<std::shared_ptr<Plan>> Planner::make_temporary(const ParsedStatement& s) {
  const auto instead = temporary_.triggers().translate(s, *schema_);
  if (!instead) return std::unexpected(to_sql_error(instead.error()));
  Edits edits{s.text};
  if (*instead) edits.replace(0, s.text.size(), **instead);
  auto plan = *instead ? make_query(s, edits) : make_select(s);
  if (plan && *instead) (*plan)->columns.clear();
  if (plan) (*plan)->temporary = true;
  return plan;
}

SqlResult<std::shared_ptr<Plan>> Planner::make_on_view(const ParsedStatement& s, const Head& head, const std::string& view) {
  const bool claims = head.dml.on_conflict != OnConflict::none && head.dml.on_conflict != OnConflict::abort;
  if (auto ready = stages_.prepare(view, claims); !ready) {
    return std::unexpected(to_sql_error(ready.error()));
  }
  Edits edits{s.text};
  number_parameters(s, edits);
  fit_read_tables(s, edits);
  // SQLite 3.40 takes RETURNING for an INSTEAD OF trigger: it would return the rows, and store none.
  if (const TokenSpan returning = head.dml.returning; !returning.empty()) {
    Edits without = edits;
    without.replace(s.tokens[returning.first - 1].offset, s.tokens[returning.last - 1].end(), {});
    if (!Query::prepare(db_, without.apply())) return std::unexpected(prepare_error(s, without));
  }
  auto plan = make_query(s, edits);
  if (plan) (*plan)->on_view = true;
  if (plan) (*plan)->claims = claims;
  // RT1: RETURNING does not see what the view's functions write. A rule's RETURNING reads just that.
  const auto is_program = [&](const Trigger* trigger) { return programs_.runs(*trigger); };
  if (plan && (*plan)->rows && !head.dml.returning.empty() && options_.statement_snapshots &&
      std::ranges::all_of(schema_->triggers_of(view), is_program))
    (*plan)->has_snapshot = (*plan)->reads_own_table = true;
  return plan;
}

/// A translation converts the client's values, but trusts those of other columns, and knows nothing of triggers in SQLite's dialect.
bool Planner::must_convert(const ParsedStatement& s, const Table& table) const {
  if (!is_typed(table)) return false;
  return !options_.converts_values || (is_one_row_ ? programs_.has_bodies(table.name) : is_own_ || reads_untyped(s, *schema_));
}

SqlResult<std::shared_ptr<Plan>> Planner::make_typed(const ParsedStatement& s, const Head& head, const Table& table, const ParsedStatement& said) {
  const auto text = with_typed_values(s, head.dml, table);
  if (!text) return make_dml(s, head, table, said);
  const ParsedStatement typed = parse_statement(*text);
  auto plan = make_dml(typed, explained_head(typed), table, said);
  if (!plan) {
    plan.error().position.reset();
    return plan.error().sqlstate == "0A000" ? plan : std::unexpected(refused(head.dml, s, table, plan.error()));
  }
  if (((*plan)->plain_insert = PlainInsert::of(s, table, *schema_))) (*plan)->plain_insert->use_types(*schema_);
  return plan;
}

SqlResult<std::shared_ptr<Plan>> Planner::make_changed(const ParsedStatement& s, const std::string& text, const Table& table) {
  const ParsedStatement own = parse_statement(text);
  auto plan = make_typed(own, explained_head(own), table, s);
  if (!plan) plan.error().position.reset();
  return plan;
}

SqlResult<std::shared_ptr<Plan>> Planner::make_dml(const ParsedStatement& s, const Head& head, const Table& table, const ParsedStatement& said) {
  Plan plan = plan_of(said);
  plan.effects = effects_with_temporary(s);
  plan.reads_temporary = names_temporary(s);
  plan.table = table.id;
  plan.claims = head.kind != StatementKind::erase && needs_claims(head.dml, table);
  plan.only_ignores = head.dml.upsert.empty() ? head.dml.on_conflict == OnConflict::ignore : never_updates(s, head.dml);
  const bool has_triggers = schema_->has_triggers(table.name);
  if (!has_triggers) plan.proposed = columns_set_as_proposed(s, head.dml, table);
  if (const Assigned names = head.dml.upsert.empty() ? nullptr : assigned_by(s))
    for (size_t i = 0; i < table.columns.size(); ++i)
      if (std::ranges::any_of(*names, [&](const std::string& name) { return same_name(name, table.columns[i].name); }))
        plan.maybe_proposed.push_back(i);
  if (head.kind == StatementKind::erase && head.dml.order_limit.empty())
    plan.emptied = head.dml.where.empty() ? table.id : partition_selected_by(*schema_, table, s.cut(head.dml.where));
  plan.one_row = head.dml.rows.size() == 1;
  const auto is_program = [&](const Trigger& trigger) { return programs_.runs(trigger); };
  plan.has_snapshot = options_.statement_snapshots && allows_snapshot(*schema_, table, events_of(head, table), is_program);
  plan.reads_own_table = plan.has_snapshot && may_see_own_rows(s, head, {table, *schema_, &temporary_});
  plan.can_lift = !has_triggers && head.dml.on_conflict != OnConflict::fail && !descriptor_of(table).fails_on_conflict;
  if (auto ready = stages_.prepare(table.name, plan.claims); !ready) return refuse(ready.error());
  Edits edits{s.text};
  number_parameters(s, edits);
  fit_read_tables(s, edits);
  Edits with_tokens = head.kind != StatementKind::insert ? edits : Edits{s.text};
  LoadedOnce once = head.kind != StatementKind::insert ? VolatileCalls{db_, *schema_, s}.loaded_once(head.dml) : LoadedOnce{};
  if (head.kind != StatementKind::insert && plan.reads_temporary && temporary_.has_view()) once.rows = true;
  once.rows |= may_choose_otherwise(s, head.dml, {table, *schema_, &temporary_}, plan.has_snapshot);
  if (is_one_row_) once = {};  // its row is chosen already, and no load may run that would note it
  if (once.rows) {  // SQLite judges the whole statement, which is about to be taken apart
    Edits whole = rewrite_dml(s, head, table, edits, Place::top).edits;
    if (auto judged = prepare(s, whole); !judged) return std::unexpected(refused(head.dml, s, table, judged.error()));
  }
  RewrittenDml rewritten = rewrite_dml(s, head, table, edits, Place::top, once);
  if (head.kind != StatementKind::insert && name_token_conditions(s, *schema_, with_tokens)) {  // only the load reads an index
    std::string load = rewrite_dml(s, head, table, std::move(with_tokens), Place::top, once).load;
    if (Query::prepare(db_, load)) rewritten.load = std::move(load);
  }
  auto main = prepare(s, rewritten.edits);
  if (!main) return std::unexpected(refused(head.dml, s, table, main.error()));
  plan.main = *std::move(main);
  plan.columns = columns_of(plan.main);
  if (!rewritten.load.empty() && s.head.explains_plan) {  // the load finds the rows, not the stage
    if (auto load = Query::prepare(db_, "EXPLAIN QUERY PLAN " + rewritten.load, true)) plan.main = *std::move(load);
  } else if (!rewritten.load.empty()) {
    auto load = Query::prepare(db_, rewritten.load, true);
    if (!load) return std::unexpected(to_sql_error(load.error()));
    plan.load = *std::move(load);
    plan.in_pieces = goes_in_pieces(s, head, {table, *schema_, &temporary_}) && !has_volatile_query(s, head.dml, VolatileCalls{db_, *schema_, s});
    plan.plain_erase = plan.in_pieces && plan.kind == StatementKind::erase && plan.columns.empty() && has_plain_stage(table, *schema_);
  }
  if (auto noted = note_programs(s, RowChange::Target::table, &table, plan); !noted) return std::unexpected(noted.error());
  if (plan.rows || is_one_row_) return keep(said, std::move(plan));
  plan.reuses_snapshot = !plan.calls && !has_triggers && reads_before_it_writes(s, table);
  take_rows_apart(s, head, table, plan);
  plan.plain_insert = PlainInsert::of(s, table, *schema_);
  if (!plan.reads_temporary) plan.by_key = ByKey::of(ByKeyForm::of_change(s, *schema_, {db_, stages_, edits}));
  const auto form =
      plan.by_key || plan.in_pieces ? RowByRowForm::none : row_by_row_form(s, head, {table, *schema_, &temporary_}, plan.has_snapshot);
  // A write would end the scan of a temporary table.
  plan.has_late_values = form == RowByRowForm::values_late && !plan.reads_temporary;
  if (form == RowByRowForm::values_first || plan.has_late_values) plan.large_text = s.text;
  return keep(said, std::move(plan));
}

void Planner::take_rows_apart(const ParsedStatement& s, const Head& head, const Table& table, Plan& plan) const {
  const size_t programs = plan.triggers ? plan.triggers->all.size() : 0;  // they run after all rows (RT3)
  if (schema_->triggers_of(table.name).size() > programs) return;
  Edits edits{s.text};
  number_parameters(s, edits);
  fit_read_tables(s, edits);
  const auto split = split_insert(s, head, table, *schema_, edits);
  auto source = split ? Query::prepare(db_, split->source, true) : std::unexpected(Error{});
  if (!source) return;
  plan.row_text = split->before + "VALUES (";
  for (int i = 1; i <= source->columns(); ++i) plan.row_text += (i == 1 ? "?" : ", ?") + std::to_string(i);
  plan.row_text += ")" + split->behind;
  plan.source = *std::move(source);
}

/// SQLite's words about the user's own text, where it refuses that too: the rewritten one may have other columns.
SqlError Planner::refused(const DmlHead& head, const ParsedStatement& s, const Table& table, SqlError error) {
  Edits edits = rename_target(s, head, table);
  const auto again = Query::prepare(db_, edits.apply());
  return again ? std::move(error) : prepare_error(s, edits);
}

}  // namespace ddb::sql
