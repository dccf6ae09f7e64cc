#include "sql/execute/preparer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/cause.hpp"
#include "sql/access/policies.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/schema_text/view_path.hpp"

namespace ddb::sql {

namespace {

std::unexpected<SqlError> wrong_parameters(std::string message) {
  return std::unexpected(SqlError{{Code::usage, std::move(message), {}, {}}, "07001", std::nullopt});
}

/// Puts the values into the order of the plan's parameters, whose names are like ":id", "@id", "$id" or "?5".
SqlResult<std::vector<ValueView>> values_by_position(const Plan& plan, std::span<const Parameter> parameters) {
  const std::vector<std::string>& names = plan.parameters;
  std::vector<ValueView> values(names.size());
  if (parameters.size() == names.size() && std::ranges::all_of(parameters, &std::string::empty, &Parameter::name)) {
    std::ranges::transform(parameters, values.begin(), [](const Parameter& one) { return codec::to_view(one.value); });
    return values;
  }
  std::vector<bool> given(names.size());
  for (size_t next = 0; const Parameter& one : parameters) {
    const size_t position = one.name.empty() ? next++ : static_cast<size_t>(std::ranges::find(names, one.name) - names.begin());
    if (position >= names.size() && one.name.empty())
      return wrong_parameters(fmt::format("the statement takes {} parameters, {} were given", names.size(), parameters.size()));
    if (position >= names.size()) return wrong_parameters("the statement has no parameter " + one.name);
    values[position] = codec::to_view(one.value);
    given[position] = true;
  }
  const auto missing = static_cast<size_t>(std::ranges::find(given, false) - given.begin());
  if (missing == names.size()) return values;
  return wrong_parameters("no value for parameter " +
                          (names[missing].empty() ? fmt::format("?{}", missing + 1) : names[missing]));
}

/// It defines something temporary, or is a change whose triggers or sources, such as a catalog, may run SQL of their own.
bool may_need_any_view(const ParsedStatement& s, const Schema& schema) {
  if (s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter) return true;
  if (s.head.kind == StatementKind::select || schema.objects().empty()) return false;
  const auto is_table = [&](const SourceName& source) { return schema.find_table(s.name(source.name)) != nullptr; };
  return !schema.triggers.empty() || !schema.policies.empty() || !std::ranges::all_of(sources_of(s), is_table);
}

/// Returns the INSERT with one row of parameters in place of its VALUES. nullptr: its tree is not at hand.
StatementPtr with_lifted_row(const ParsedStatement& s, size_t columns) {
  if (!s.parsed_tree || !ChangeClauses::fits(s, s.head.dml)) return nullptr;
  const SyntaxNode& change = *s.tree().root();
  const TokenSpan source = s.head.dml.source;
  StatementWriter out{true};
  const StatementWriter::Start whole = out.open();
  out.copy(s, {0, source.first}, &change), out.gap(" ");
  const StatementWriter::Start values = out.open();
  out.token(TokenKind::word, "VALUES"), out.gap(" ");
  const StatementWriter::Start row = out.open();
  for (size_t number = 1; number <= columns; ++number) {
    out.token(TokenKind::symbol, number == 1 ? "(" : ","), out.gap(number == 1 ? "" : " ");
    const StatementWriter::Start one = out.open();
    out.close(one, {.token = out.token(TokenKind::parameter, "?" + std::to_string(number))});
  }
  out.token(TokenKind::symbol, ")");
  out.close(row, {.kind = NodeKind::row}), out.close(values, {.kind = NodeKind::values}),
      out.close(values, {.kind = NodeKind::query});
  if (source.last < change.span.last) out.gap(" "), out.copy(s, {source.last, change.span.last}, &change);
  out.close(whole, {.kind = NodeKind::change, .token = change.token});
  return std::move(out).statement();
}

/// A session that can evaluate policies lacks no right where they cannot be put.
SqlError as_unsupported(SqlError error) {
  if (!lacks_policies(error)) return error;
  const ErrorFacts& facts = error.error.about();
  return to_sql_error(Error{SqlState::feature_not_supported, facts.name + " is not supported here",
                            "ddb-access(7) lists such places, among them rules: use a trigger that calls a function"}
                          .with(Cause::lacks_policies, facts));
}

}  // namespace

SqlResult<std::shared_ptr<Plan>> Preparer::plan(std::string_view sql, const ParsedStatement* parsed) {
  if (const auto known = privileges_.follow_view_owners(); !known) return std::unexpected(to_sql_error(known.error()));
  if (const auto* const found = work_.planner().find(sql, work_.planner().view_paths())) return *found;
  return parsed != nullptr ? make_checked(*parsed) : make_checked(parse_statement(sql));
}

bool Preparer::changes_shadow_table(const ParsedStatement& s) const {
  const Table* const table =
      counters_.is_in_change() && !s.head.dml.target.empty() ? work_.schema()->find_table(s.head.dml.table) : nullptr;
  return table != nullptr && work_.stages().is_shadow_table(table->id);
}

SqlResult<std::shared_ptr<Plan>> Preparer::make_checked(const ParsedStatement& s) {
  const bool needs_stage = s.head.kind != StatementKind::select && (stack_.is_writing() || stack_.is_in_stage()) &&
                           stack_.is_nested() && !changes_shadow_table(s);
  if (auto may = needs_stage ? stack_.begin_nested_write() : SqlResult<void>{}; !may) return std::unexpected(may.error());
  auto may = authorize(s, work_.planner().view_paths());
  auto made = may ? make_unchecked(s) : make_with_policies(s, std::move(may.error()));
  if (!made) return std::unexpected(std::move(made.error()));
  if (const auto& schema = work_.schema(); settings_.options.audit && schema->access && !schema->access->audited.empty())
    made->clearance.audited = privileges_.authorizer().used(s, schema, schema->access->audited, work_.planner().view_paths());
  auto plan = std::make_shared<Plan>(*std::move(made));
  work_.planner().keep(s.text, plan);
  limit_trees(plan);
  return plan;
}

/// A plan holds trees until its first run, which may never come. They take far more memory than the cache counts for it.
void Preparer::limit_trees(const std::shared_ptr<Plan>& made) {
  if (made->by_key() != nullptr) return made->drop_statements();
  std::ranges::rotate(latest_, latest_.begin() + 1);
  const auto oldest = std::exchange(latest_.back(), made).lock();
  if (oldest == nullptr) return;
  oldest->drop_statements();
  if (const Insertion* const rows = oldest->insertion(); rows != nullptr && rows->source) rows->source->row.drop_tree();
  if (const ChangePrograms* const programs = oldest->programs(); programs != nullptr && programs->each_row)
    programs->each_row->change.drop_trees();
}

SqlResult<Plan> Preparer::make_unchecked(const ParsedStatement& s) {
  if (may_need_any_view(s, *work_.schema()))
    if (auto created = work_.tables().create_all_views(); !created) return std::unexpected(to_sql_error(created.error()));
  MisleadingForms forms = work_.planner().forms_of(s);
  work_.tables().expect(forms);
  auto made = work_.planner().make(s);
  if (!made && forms.outer_joins && made.error().sqlstate == SqlState::general_error && refusing_optimizations() != 0) {
    forms.unsafe |= refusing_optimizations();
    work_.tables().expect(forms);
    made = work_.planner().make(s);
  }
  if (!made) return made;
  made->forms = forms;
  const ViewPath* const path = path_of_target(s, work_.planner().view_paths());
  if (path != nullptr && path->has_check && made->changes() && !made->columns.empty()) made->columns.pop_back();
  return made;
}

/// SE13.
SqlResult<Plan> Preparer::make_with_policies(const ParsedStatement& s, SqlError refusal) {
  PolicyReader* const policies = settings_.options.policies;
  if (policies == nullptr || stack_.statement().has_truncate_privilege || !lacks_policies(refusal))
    return std::unexpected(std::move(refusal));
  const auto secured = privileges_.authorizer().secured(s, *policies);
  if (!secured) return std::unexpected(as_unsupported(secured.error()));
  auto made = make_unchecked(*secured->statement);
  if (!made) return made.error().position.reset(), std::move(made);
  made->clearance.secured = secured->table;
  if (secured->has_check) made->columns.pop_back();
  return made;
}

SqlResult<void> Preparer::authorize(const ParsedStatement& s, const ViewPaths* paths) {
  const auto rights = privileges_.rights();
  if (!rights) return std::unexpected(to_sql_error(rights.error()));
  auto may = stack_.statement().has_truncate_privilege
                 ? privileges_.check(parse_statement("TRUNCATE " + quote_name(s.head.dml.table)))
                 : privileges_.check(s, paths);
  // A temporary object changes what the names in other statements mean.
  const bool is_checked = !(*rights)->everything() || privileges_.minds_view_owners();
  if (is_checked && s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter) work_.forget_checked_plans();
  if (!may && settings_.options.policies != nullptr && lacks_policies(may.error()))
    return std::unexpected(as_unsupported(may.error()));
  if (may || may.error().sqlstate == "42501") return may;
  // The session's own connection has the better message. If it accepts the statement, nobody knows what that would read.
  if (const auto made = make_unchecked(s); !made) return std::unexpected(made.error());
  const std::string message = "permission denied: cannot determine what the statement reads: " + may.error().error.message;
  return permission_error(
      {Code::refused, message, (*rights)->everything() ? "read the tables of its views" : "a superuser can run it", {}});
}

SqlResult<BoundPlan> Preparer::bind(const Request& request) {
  if (const auto known = privileges_.follow_view_owners(); !known) return std::unexpected(to_sql_error(known.error()));
  if (const auto* const found = work_.planner().find(request.sql, work_.planner().view_paths()))
    return bind(*found, request.parameters);
  if (request.is_fragment) return bind_fragment(request);
  if (request.parsed != nullptr) return bind_new(*request.parsed, request.parameters);
  return bind_new(parse_statement(request.sql), request.parameters);
}

/// It waits for statistics although its timestamp is given: the sender has planned with them.
SqlResult<BoundPlan> Preparer::bind_fragment(const Request& request) {
  const StatementPtr s = parse_owned(std::string{request.sql});
  if (s->head.kind != StatementKind::select) return refuse(SqlState::general_error, "a fragment must be a query");
  BoundPlan bound{std::make_shared<Plan>(Plan{.body = PartPlan{}, .forms = work_.planner().forms_of(*s)})};
  Plan& plan = *bound.plan;
  work_.tables().expect(plan.forms);
  auto query = Query::prepare(work_.db(), s);
  if (!query) return std::unexpected(to_sql_error(query.error()));
  plan.main = *std::move(query);
  for (const Parameter& one : request.parameters) bound.values.push_back(codec::to_view(one.value));
  work_.optimizer().choose(plan, {bound.values, false, &settings_.lock_limits.interrupted});
  return bound;
}

SqlResult<BoundPlan> Preparer::bind_new(const ParsedStatement& s, std::span<const Parameter> parameters) {
  if (auto literals = parameters.empty() ? bind_literals(s) : std::nullopt) return *std::move(literals);
  auto made = make_checked(s);
  if (!made) return std::unexpected(made.error());
  return bind(*std::move(made), parameters);
}

/// An INSERT of literals shares its plan with all others of its form.
std::optional<BoundPlan> Preparer::bind_literals(const ParsedStatement& s) {
  if (s.head.kind != StatementKind::insert) return std::nullopt;
  if (!to_real_) to_real_ = Query::prepare(work_.db(), "SELECT CAST(? AS REAL)", true).value_or(Query{});
  if (!to_real_) return std::nullopt;
  auto lifted = lift_literals(s, [&](std::string_view text) {
    const ResetGuard guard{to_real_};
    to_real_.bind(1, text);
    to_real_.step();
    return std::get<double>(to_real_.column(0));
  });
  if (!lifted) return std::nullopt;
  const auto* const known = work_.planner().find(lifted->text, work_.planner().view_paths());
  const StatementPtr one_row = known == nullptr ? with_lifted_row(s, lifted->columns) : nullptr;
  auto shared =
      known != nullptr ? *known : plan(lifted->text, one_row && one_row->text == lifted->text ? one_row.get() : nullptr);
  const Insertion* const rows = shared ? (*shared)->insertion() : nullptr;
  if (rows == nullptr || !rows->can_lift) return std::nullopt;  // an error must name its place in the client's text
  BoundPlan bound{.plan = *std::move(shared), .runs = lifted->values.size() / lifted->columns};
  bound.owned = std::move(lifted->values);
  bound.values.reserve(bound.owned.size());
  for (const Value& value : bound.owned) bound.values.push_back(codec::to_view(value));
  return bound;
}

SqlResult<BoundPlan> Preparer::bind(std::shared_ptr<Plan> plan, std::span<const Parameter> parameters) const {
  auto values = values_by_position(*plan, parameters);
  if (!values) return std::unexpected(values.error());
  const bool explains = txn_.is_traced() || plan->kind == StatementKind::explain;
  // A read of the past must not wait for leaders, which a sample does.
  if (plan->by_key() == nullptr)
    work_.optimizer().choose(*plan, {*values, explains, txn_->only_reads() ? nullptr : &settings_.lock_limits.interrupted});
  return BoundPlan{std::move(plan), *std::move(values)};
}

}  // namespace ddb::sql
