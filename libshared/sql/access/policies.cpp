#include "sql/access/policies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "sql/access/condition_template.hpp"
#include "sql/access/harmless_conditions.hpp"
#include "sql/access/policy_roles.hpp"
#include "sql/access/row_tests.hpp"
#include "sql/access/rowid_uses.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/stage_change.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/view_path.hpp"
#include "sql/schema_text/view_text.hpp"
#include "sql/tree/parameters.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

using ReadSource = HarmlessConditions::Source;

/// A stored query as it may stand within any statement. It has no tree if `sql` has none.
StatementPtr self_contained(std::string sql) {
  const StatementPtr s = parse_owned(std::move(sql));
  Replacements changes{*s};
  qualify_by_main(*s, changes);
  // To SQLite TRUE and FALSE are names first, which a column of a query around them could have.
  for (const SyntaxNode& node : s->tree().nodes())
    if (node.is(NodeKind::literal) && s->is_any(node.token, {"TRUE", "FALSE"}))
      changes.replace(node, build::integer(s->is(node.token, "TRUE") ? 1 : 0));
  return changes.statement();
}

std::string read_stand_in(const std::string& object) { return object + std::string{internal::unindexed_suffix}; }

/// A condition in a query that shows the examiner what it reads, besides a stand-in for its own row.
struct ParsedCondition {
  std::optional<ConditionTemplate> plain{};  // nullopt: it has no tree
  bool reads_only_own_row = false;           // so it is the same for all roles and statements
};

/// By the id of the table and the text of the condition.
using ParsedConditions = SchemaMemo<std::pair<uint64_t, std::string>, ParsedCondition, kept_conditions_max>;
/// By the id of the view.
using ViewQueries = SchemaMemo<uint64_t, ParsedStatement, kept_conditions_max>;

/// Keeps SQLite from merging the query into its reader.
Subtree fenced(build::Select rows) {
  rows.limit = build::integer(-1), rows.offset = build::integer(0);
  return build::query(std::move(rows));
}

/// The tokens of INDEXED BY or NOT INDEXED; empty: the source has neither.
TokenSpan index_hint_of(const ParsedStatement& s, const SyntaxNode& source) {
  const size_t first = label_of(source) + 1;
  return {first, first + (first == source.span.last ? 0 : s.is(first, "INDEXED") ? 3 : s.is(first, "NOT") ? 2 : 0)};
}

/// A stand-in or a subquery takes the place of the source's table, under its name. Neither has indexes.
void replace_source(const ParsedStatement& s, const SyntaxNode& source, const Subtree& item, Replacements& changes) {
  changes.replace(source[0], item);
  if (source.token == SyntaxNode::no_token) changes.add_alias(source, s.name(source[0].token));
  if (const TokenSpan hint = index_hint_of(s, source); !hint.empty()) changes.splice(source, hint);
}

/// SQLite names a result by its text, which must not get the policies of a source within it.
void keep_result_name(const ParsedStatement& s, const SyntaxNode& source, Replacements& changes) {
  const SyntaxNode* outermost = nullptr;
  for (const SyntaxNode* above = &source; above != nullptr; above = above->parent)
    if (above->is(NodeKind::result)) outermost = above;
  if (outermost != nullptr && outermost->token == SyntaxNode::no_token) changes.add_alias(*outermost, s.cut(outermost->span));
}

/// Whether a locking clause on the whole query applies to the table at this token. It does not in WITH and in expressions.
bool yields_rows(const ParsedStatement& s, size_t token) {
  using enum NodeKind;
  constexpr std::array around{source, nested_join, from, select, query, subquery};
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(table) || node.token != token) continue;
    const SyntaxNode* outer = node.parent;
    while (outer != nullptr && std::ranges::any_of(around, [&](NodeKind kind) { return outer->is(kind); })) outer = outer->parent;
    return outer == nullptr;
  }
  return false;
}

/// For one statement. After the first error, what it returns means nothing.
class Securer {
 public:
  Securer(const Schema& schema, const Access& roles, const Access& grants, Examiner& examiner, PolicyReader& reader)
      : schema_{schema}, roles_{roles}, grants_{grants}, examiner_{examiner}, reader_{reader} {}

  SqlResult<Secured> statement(const ParsedStatement& said, const std::set<Touch>* touched, const Rights& rights) {
    // Conditions are copied, and a parameter without a number would become another one.
    const StatementPtr numbered = with_numbered_parameters(said);
    const ParsedStatement& s = *numbered;
    const Head head = explained_head(s);
    changed_ = head.dml.table;
    out_.statement = secured({.s = s, .head = head, .rights = rights}, touched);
    if (out_.table.empty()) out_.table = barrier_;
    out_.has_check = out_.has_check && s.head.kind != StatementKind::explain;
    return error_ ? SqlResult<Secured>{std::unexpect, *std::move(error_)} : std::move(out_);
  }

 private:
  /// The statement, or a view's query or a policy within it.
  struct Text {
    const ParsedStatement& s;
    Head head = {};
    const Rights& rights;
    bool stored = false;     // its sources have "main." before them
    bool is_lent = false;    // the rights are those of a ViewPath, for one source
    bool is_locked = false;  // it is the query of a view whose rows are locked

    bool locks(const ReadSource& source) const {
      return is_locked_source(s, source.name) || (is_locked && yields_rows(s, source.name));
    }
  };

  void fail(SqlState state, std::string message, std::string hint = {}) {
    if (!error_) error_ = to_sql_error(access_error(state, std::move(message), std::move(hint)));
  }
  void cannot(const std::string& object, std::string_view why) {
    fail(SqlState::feature_not_supported, fmt::format("row-level security of {} is not supported here: {}", object, why));
  }
  void deny(const std::string& object, std::string_view why) {
    fail(SqlState::insufficient_privilege,
         fmt::format("permission denied for {}: row-level security applies to this role, and {}", object, why));
  }
  void require(SqlResult<void> done) {
    if (!done && !error_) error_ = std::move(done.error());
  }
  void require_tree(const ParsedStatement& s) {
    if (s.tree().root() == nullptr) cannot("this statement", "it cannot be determined where its policies belong");
  }
  template <class Found>
  Found found(Result<Found> result) {
    if (!result) cannot("this statement", result.error().message);
    return std::move(result).value_or(Found{});
  }

  bool is_restricted(const Table* table, const Rights& rights) const {
    return table != nullptr && rights.has_policies(schema_, *table);
  }

  /// A partition's policies take the place of its root's, so only the root's owner may have written them.
  std::optional<Table> partition_with_policies(const std::string& name) {
    auto partition = secured_partition(schema_, schema_.find_view(name));
    if (partition && grants_.owner_of(partition->id) != grants_.owner_of(schema_.find_table(root_of(schema_, name))->id))
      cannot("table " + name, "its partitioned table has another owner");
    return partition;
  }

  /// Tables and views of the schema that a name in FROM certainly means. A statement that says "main." is one of ddb's own, and needs all rows.
  std::vector<ReadSource> named_sources(const Text& text, const std::set<Touch>& touched) const {
    const ParsedStatement& s = text.s;
    std::vector<ReadSource> out;
    for (const SyntaxNode& node : s.tree().nodes()) {
      if (!node.is(NodeKind::table) || !node.parent->is(NodeKind::source) || (node.span.first != node.token) != text.stored)
        continue;
      const auto is_it = [&](const Touch& touch) { return same_name(touch.object, s.name(node.token)); };
      if (text.stored || (node.common_table == nullptr && std::ranges::any_of(touched, is_it)))
        out.push_back({node.token, label_of(*node.parent)});
    }
    return out;
  }

  /// `known`: what the text touches; nullptr: the examiner has yet to find that. Returns nullptr after an error.
  StatementPtr secured(const Text& text, const std::set<Touch>* known = nullptr) {
    require_tree(text.s);
    if (error_) return {};
    const ParsedStatement& s = text.s;
    const DmlHead& change = text.head.dml;
    const std::set<Touch> touched = known != nullptr ? *known : found(examiner_.touched_by(s));
    const std::vector<ReadSource> sources = named_sources(text, touched);
    const auto changes_it = [&](const Touch& touch) {
      return touch.right != Right::select && same_name(touch.object, change.table);
    };
    const Table* const target =
        change.schema.empty() && std::ranges::any_of(touched, changes_it) ? schema_.find_table(change.table) : nullptr;
    const ReadSource changed{change.target.first, change.alias.empty() ? change.target.first : change.alias_clause.last - 1};
    std::vector<ReadSource> tables;
    for (const ReadSource& source : sources)
      if (const std::string name = s.name(source.name);
          schema_.find_table(name.substr(0, name.rfind(internal::unindexed_suffix))))
        tables.push_back(source);
    if (target != nullptr) tables.push_back(changed);
    const HarmlessConditions harmless{s, std::move(tables), [&](std::string_view name) { return reader_.is_cast(name); }};

    const auto lent = target != nullptr ? examiner_.lent_rights(s, changed.name) : std::nullopt;
    const std::vector<ViewPath::Use> uses = lent ? examiner_.path_at(s, changed.name)->uses : std::vector<ViewPath::Use>{};
    if (lent) partition_ = partition_with_policies(uses.back().view);
    const bool of_partition = lent && partition_;
    if (of_partition && uses.front().view != uses.back().view) cannot("table " + partition_->name, "a view cannot change it");
    const Text of_target{s, text.head, lent && !of_partition ? *lent : text.rights};
    const bool restricts_target = is_restricted(of_partition ? &*partition_ : target, of_target.rights);
    const bool fills_view = change.schema.empty() && std::ranges::any_of(touched, changes_it) && is_insert_into_view(text.head);
    const bool replaces_target = restricts_target || lent || fills_view;
    Replacements changes{s}, probe = fills_view        ? stand_in_for_view(text)
                                     : replaces_target ? stand_in_for_target(text, *target)
                                                       : Replacements{s};
    for (const ReadSource& source : sources) {
      const auto owner = text.stored ? std::nullopt : examiner_.lent_rights(s, source.name);
      secure_source({s, text.head, owner ? *owner : text.rights, text.stored, owner.has_value(), text.is_locked}, source,
                    harmless, changes, probe);
    }
    if (error_) return {};
    const std::set<Touch> left = found(examiner_.touched_by(*probe.statement()));
    require(examiner_.check_unrestricted(left, text.rights));
    if (!replaces_target) return changes.statement();
    for (const Touch& touch : touched)
      if (changes_it(touch)) require(examiner_.check_triggers(touch, of_target.rights));
    if (!restricts_target) return changes.statement();
    const auto reads_it = [&](const Touch& touch) {
      return touch.right == Right::select && same_name(touch.object, stage_name(target->name)) && !touch.column.empty();
    };
    const bool reads = of_partition ? uses.back().right == Right::select : std::ranges::any_of(left, reads_it);
    secure_change(of_target, *target, reads, harmless.of_target(changed, change.where), changes);
    return changes.statement();
  }

  // Reading.

  void secure_source(const Text& text, const ReadSource& source, const HarmlessConditions& harmless, Replacements& changes,
                     Replacements& probe) {
    const ParsedStatement& s = text.s;
    const std::string name = s.name(source.name);
    const auto partition = partition_with_policies(name);
    const Table* const table = partition && is_restricted(&*partition, text.rights) ? &*partition : schema_.find_table(name);
    const View* const view = table == nullptr ? schema_.find_view(name) : nullptr;
    const SyntaxNode& node = *s.tree().at(source.name)->parent;
    if (!text.stored) keep_result_name(s, node, changes);
    if (view != nullptr ? examiner_.check_unrestricted({{Right::select, name, {}}}, text.rights).has_value()
                        : !is_restricted(table, text.rights)) {
      if (!text.stored && table != nullptr) changes.qualify(node[0], "main");  // it is taken for a table from now on
      if (!text.is_lent) return;
      (void)found(examiner_.add_stand_in(read_stand_in(name), name));
      return replace_source(s, node, build::table(read_stand_in(name)), probe);
    }
    const std::string& object = table != nullptr ? table->name : view->name;
    const std::vector<std::string> columns = found(examiner_.add_stand_in(read_stand_in(object), object));
    Subtree rows = table != nullptr ? visible_rows(text, source, *table, harmless, results_of(s, source, *table, changes))
                                    : rows_of_view(*view, columns, text.locks(source));
    // SE14: the root's policies do not hold for a partition, so its bounds keep the statement from the rows that they hide.
    if (is_barrier_view(view) || (view != nullptr && view->kind() == ObjectKind::partition)) {
      const std::string label = fmt::format("visible_{}", ++names_);
      build::Select barrier{.results = {build::star()}, .from = build::from(build::subquery(rows), label)};
      if (const build::Subtrees terms = harmless.of_source(source, label); !terms.empty()) barrier.where = build::all_of(terms);
      rows = fenced(std::move(barrier));
      barrier_ = view->name;
    }
    // There the name of the changed table means the changed row, at any depth: see move_to_stage().
    const DmlHead& change = text.head.dml;
    if (view != nullptr && !change.returning.empty() && source.name >= change.returning.first)
      cannot("view " + object, "RETURNING cannot read the view");
    replace_source(s, node, build::subquery(rows), changes);
    replace_source(s, node, build::table(read_stand_in(object)), probe);
  }

  /// A subquery has no rowids, so it gives them to the statement as columns behind those of the table.
  build::Subtrees results_of(const ParsedStatement& s, const ReadSource& source, const Table& table, Replacements& changes) {
    const RowidUses uses{s, source.name, table};
    if (!uses.names().empty() && (table.identity.kind == ObjectKind::partition || !uses.hide_from_stars(changes)))
      cannot("table " + table.name, "the statement needs its rowids: give it a primary key");
    build::Subtrees results{build::star()};
    for (const std::string& name : uses.names()) results.push_back(build::result(build::fill<"_1">(build::word(name)), name));
    return results;
  }

  Subtree visible_rows(const Text& text, const ReadSource& source, const Table& table, const HarmlessConditions& harmless,
                       const build::Subtrees& results) {
    const std::string alias = fmt::format("visible_{}", ++names_);
    if (same_name(alias, changed_)) cannot("table " + table.name, "a policy needs the name " + alias);
    RowTests tests = tests_of(table, "select", false, alias, text.rights);
    if (text.locks(source)) tests.append_range(tests_of(table, "update", false, alias, text.rights));
    const bool merges = !text.stored && harmless.surround(source);
    const bool is_unindexed = text.s.is(source.alias + 1, "NOT") && text.s.is(source.alias + 2, "INDEXED");
    build::Select rows{.results = results,
                       .from = build::from(build::table(table.name, "main"), alias, is_unindexed),
                       .where = all_met(tests, merges ? build::Subtrees{} : harmless.of_source(source, alias))};
    return merges ? build::query(std::move(rows)) : fenced(std::move(rows));
  }

  /// As in PostgreSQL, the policies within a view are those for its owner, or with security_invoker for the caller.
  Subtree rows_of_view(const View& view, const std::vector<std::string>& columns, bool is_locked) {
    auto owner = examiner_.rights_of_view(view.id);
    if (owner && view.kind() == ObjectKind::partition) owner->lift_force();
    const StatementPtr query =
        schema_.derived<ViewQueries>()->of(view.id, [&] { return self_contained(view_in(runnable_sql(view)).sql); });
    if (!owner) deny("view " + view.name, "its owner does not exist any more");
    const StatementPtr rows =
        takes_step() ? secured({.s = *query, .rights = *owner, .stored = true, .is_locked = is_locked}) : nullptr;
    if (rows) require_tree(*rows);
    if (error_) return build::null();
    borrowed_.push_back(rows);
    return build::renamed_columns(fmt::format("visible_{}", ++names_), columns, {*rows, *rows->tree().root()});
  }

  // Policies.

  bool takes_step() {
    constexpr size_t steps_max = 200;  // policies that read tables with policies multiply
    if (++steps_ > steps_max) fail(SqlState::statement_too_complex, "the statement needs too many policies within each other");
    return !error_;
  }

  bool is_for(const Policy& policy, const Table& table, const Rights& rights) {
    const auto ids = role_ids_of(policy, grants_, roles_);
    for (size_t i = 0; i < ids.size(); ++i) {
      if (!ids[i])
        deny("table " + table.name, fmt::format("policy {} is for role {}, which does not exist", policy.name, policy.roles[i]));
      if (!ids[i] || rights.acts_as(*ids[i])) return true;
    }
    return false;
  }

  /// The permissive policies as one, and then each restrictive one. `is_new`: the row is, and WITH CHECK counts.
  RowTests tests_of(const Table& table, std::string_view command, bool is_new, const std::string& alias, const Rights& rights) {
    if (out_.table.empty()) out_.table = table.name;
    const std::pair reading{table.id, rights.role()};
    if (command == "select" && !reading_.insert(reading).second)
      fail(SqlState::invalid_object_definition,
           fmt::format("infinite recursion detected in policy for relation \"{}\"", table.name));
    RowTests out;
    build::Subtrees permissive;
    for (const Policy& policy : policies_of(schema_, table.name)) {
      const std::string& expression = is_new && !policy.check.empty() ? policy.check : policy.visible;
      if ((policy.command != "all" && policy.command != command) || expression.empty() || !is_for(policy, table, rights))
        continue;
      const Subtree test = condition(table, expression, alias, rights);
      if (policy.permissive) permissive.push_back(test);
      else out.push_back({test, policy.name});
    }
    if (command == "select") reading_.erase(reading);
    if (permissive.empty()) return {{.condition = build::integer(0), .lacks_policy = true}};
    std::ranges::sort(out, {}, &RowTest::policy);
    out.insert(out.begin(), {build::any_of(std::move(permissive))});
    return out;
  }

  /// The role needs rights to the tables that a policy reads, but none to the columns of its own row.
  Subtree condition(const Table& table, const std::string& expression, const std::string& alias, const Rights& rights) {
    if (!takes_step()) return build::null();
    const auto read = reader_.condition(schema_, table, expression, fmt::format("policy{}_", ++names_));
    if (!read) return require(std::unexpected(read.error())), build::null();
    const auto parsed =
        schema_.derived<ParsedConditions>()->of({table.id, read->sql}, [&] { return parse_condition(table, *read); });
    if (!parsed->plain) return cannot("table " + table.name, "a policy is nested too deeply"), build::null();
    const auto known = parsed->reads_only_own_row ? std::shared_ptr<const ConditionTemplate>{parsed, &*parsed->plain}
                                                  : with_inner_policies(table, parsed->plain->query(), rights);
    if (error_) return build::null();
    for (const std::string& label : known->labels())
      if (same_name(label, alias) || same_name(label, changed_))
        cannot("table " + table.name, "a policy needs the name " + label);
    borrowed_.push_back(known);
    return known->with_alias(alias);
  }

  std::shared_ptr<const ParsedCondition> parse_condition(const Table& table, const PolicyReader::Condition& read) {
    const std::string stand_in = read_stand_in(table.name);
    const StatementPtr query =
        self_contained(fmt::format("SELECT 1 FROM main.{} AS {} WHERE {}", quote_name(stand_in), read.alias, read.sql));
    const auto out = std::make_shared<ParsedCondition>();
    if (query->tree().root() == nullptr) return out;
    out->plain.emplace(query);
    if (sources_of(*query).size() != 1 || !examiner_.add_stand_in(stand_in, table.name)) return out;
    const auto touched = examiner_.touched_by(*query);
    out->reads_only_own_row =
        touched && std::ranges::all_of(*touched, [&](const Touch& touch) { return same_name(touch.object, stand_in); });
    return out;
  }

  /// The relations that a condition reads get their own policies. nullptr: there was an error.
  std::shared_ptr<const ConditionTemplate> with_inner_policies(const Table& table, const ParsedStatement& plain,
                                                               const Rights& rights) {
    (void)found(examiner_.add_stand_in(read_stand_in(table.name), table.name));
    const std::set<Touch> touched = found(examiner_.touched_by(plain));
    require(examiner_.check_rights(touched, rights));
    const StatementPtr whole = secured({.s = plain, .rights = rights, .stored = true}, &touched);
    if (whole) require_tree(*whole);
    return error_ ? nullptr : std::make_shared<const ConditionTemplate>(whole);
  }

  // Changes.

  /// Returns the table whose policies a change of this one has to meet.
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the target belongs to the schema
  const Table& governing(const Table& target) const { return partition_ ? *partition_ : target; }

  /// A stand-in has no indexes, so an upsert names none.
  Replacements stand_in_for_target(const Text& text, const Table& table) {
    const ParsedStatement& s = text.s;
    const DmlHead& change = text.head.dml;
    const bool resolves = change.on_conflict != OnConflict::none || descriptor_of(table).has_conflict_clause;
    const ChangeClauses clauses{s, change};
    if (resolves || clauses.upserts.size() > 1)
      cannot("table " + table.name, "SQLite's own ways to resolve conflicts cannot follow policies");
    (void)found(examiner_.add_stand_in(stage_name(table.name), table.name));
    Replacements probe = rename_target(s, change, table);
    for (const ChangeClauses::Upsert& upsert : clauses.upserts)
      probe.splice(clauses.change, {upsert.span.first + 2, upsert.action - 1});
    return probe;
  }

  bool is_insert_into_view(const Head& head) const {
    const View* const view = schema_.find_view(head.dml.table);
    return head.kind == StatementKind::insert && view != nullptr && view->kind() == ObjectKind::view;
  }

  /// RETURNING names the view, but gets only the rows that the statement has given to its triggers.
  Replacements stand_in_for_view(const Text& text) {
    Table view;
    view.name = text.head.dml.table;
    (void)found(examiner_.add_stand_in(stage_name(view.name), view.name));
    return rename_target(text.s, text.head.dml, view);
  }

  /// `reads`: it names columns of the table's rows, which then have to be visible.
  RowTests tests_of_change(const Text& text, const Table& table, bool reads, std::string_view command, bool is_new,
                           const std::string& alias) {
    RowTests out = tests_of(governing(table), command, is_new, alias, text.rights);
    for (RowTest& test : reads ? tests_of(governing(table), "select", false, alias, text.rights) : RowTests{}) {
      const std::string sql = print(test.condition);
      if (std::ranges::none_of(out, [&](const RowTest& one) { return print(one.condition) == sql; }))
        out.push_back(std::move(test));
    }
    return out;
  }

  /// `comparisons`: the harmless ones of its WHERE.
  void secure_change(const Text& text, const Table& table, bool reads, const build::Subtrees& comparisons,
                     Replacements& changes) {
    const DmlHead& change = text.head.dml;
    const ChangeClauses clauses{text.s, change};
    const Table& policed = governing(table);
    ChangeGuard guard{clauses, table, changes};
    const bool inserts = text.head.kind == StatementKind::insert, deletes = text.head.kind == StatementKind::erase;
    const bool upserts = !clauses.upserts.empty() && !clauses.upserts.front().assignments.empty();
    reads = reads || upserts || (!clauses.upserts.empty() && clauses.upserts.front().key != nullptr);
    const std::string& alias = change.alias.empty() ? table.name : change.alias;
    const std::string_view command = inserts ? "insert" : deletes ? "delete" : "update";
    constexpr std::string_view of_stored_row = " (USING expression)";
    if (!clauses.upserts.empty()) {
      if (same_name(alias, "excluded")) cannot("table " + table.name, "a policy needs the name excluded");
      const build::Subtrees proposed = violations(tests_of_change(text, table, reads, "insert", true, "excluded"), policed);
      const RowTests stored = upserts ? tests_of_change(text, table, reads, "update", false, alias) : RowTests{};
      const bool has_condition = upserts && clauses.upserts.front().where != nullptr;
      guard.check_conflicts(proposed, violations(stored, policed, of_stored_row),
                            has_condition ? tests_of(policed, "select", false, alias, text.rights) : RowTests{});
    }
    // MERGE skips no row that it has found.
    if (!inserts && is_locked_source(text.s, std::max(change.target.last, change.alias_clause.last) - 1)) {
      const RowTests visible = tests_of(policed, "select", false, alias, text.rights);
      guard.restrict_rows(visible, comparisons,
                          violations(tests_of(policed, command, false, alias, text.rights), policed, of_stored_row));
    } else if (!inserts) {
      guard.restrict_rows(tests_of_change(text, table, reads, command, false, alias), comparisons);
    }
    if (deletes) return;
    // RETURNING knows no alias, and cannot tell whether an upsert has found a row.
    build::Subtrees check = violations(tests_of_change(text, table, reads, command, true, table.name), policed);
    if (upserts && !admits_no_row(tests_of(policed, "update", false, "updated", text.rights)))
      check.append_range(violations(tests_of(policed, "update", true, table.name, text.rights), policed));
    guard.check_new_rows(check);
    out_.has_check = true;
  }

  const Schema& schema_;
  const Access& roles_;
  const Access& grants_;
  Examiner& examiner_;
  PolicyReader& reader_;
  Secured out_;
  std::optional<Table> partition_;  // that the statement changes, if it has policies
  std::optional<SqlError> error_;
  std::string changed_;                              // the table that the statement changes, whose name is no alias in RETURNING
  std::set<std::pair<uint64_t, uint64_t>> reading_;  // tables whose policies for SELECT are being written, and for which role
  std::string barrier_;                              // a view with security_barrier that it reads
  std::vector<std::shared_ptr<const void>> borrowed_;  // the statements of the subtrees so far
  size_t names_ = 0;
  size_t steps_ = 0;
};

}  // namespace

SqlResult<Secured> with_policies(const ParsedStatement& s, const std::set<Touch>* touched, const Schema& schema,
                                 const Access& roles, const Access& grants, const Rights& rights, Examiner& examiner,
                                 PolicyReader& reader) {
  return Securer{schema, roles, grants, examiner, reader}.statement(s, touched, rights);
}

void qualify_by_main(const ParsedStatement& query, Replacements& changes) {
  for (const SyntaxNode& node : query.tree().nodes())
    if (node.is(NodeKind::table) && node.token == node.span.first && node.common_table == nullptr) changes.qualify(node, "main");
}

}  // namespace ddb::sql
