#include "sql/access/policies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "sql/access/condition_template.hpp"
#include "sql/access/harmless_conditions.hpp"
#include "sql/access/policy_roles.hpp"
#include "sql/access/rowid_uses.hpp"
#include "sql/bind/sources.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema_memo.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/view_path.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

namespace {

using ReadSource = HarmlessConditions::Source;

/// To SQLite TRUE and FALSE are names first, which a column of a query around them could have.
std::string without_truth_words(std::string_view text) {
  const ParsedStatement s = parse_statement(text);
  Edits edits{text};
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is(NodeKind::literal) && s.is_any(node.token, {"TRUE", "FALSE"}))
      edits.replace(s.tokens[node.token].offset, s.tokens[node.token].end(), s.is(node.token, "TRUE") ? "1" : "0");
  return edits.apply();
}

std::string read_stand_in(const std::string& object) { return object + std::string{internal::unindexed_suffix}; }

/// A query that shows the examiner what a condition reads, besides a stand-in for its own row.
struct ConditionQuery {
  ConditionQuery(const Table& table, const PolicyReader::Condition& read)
      : head{fmt::format("SELECT 1 FROM main.{} AS {} WHERE ", quote_name(read_stand_in(table.name)), read.alias)},
        sql{without_truth_words(in_main(head + read.sql))} {}

  std::string head;  // of `sql`, up to the condition
  std::string sql;
};

/// By the id of the table and the text of the condition.
using OwnRowConditions = SchemaMemo<std::pair<uint64_t, std::string>, ConditionTemplate, kept_conditions_max>;

/// One of the conditions that a row has to meet.
struct RowTest {
  std::string sql;
  std::string policy = {};  // its name, if it is a restrictive one
};
using RowTests = std::vector<RowTest>;

std::string all_met(const RowTests& tests) {
  std::string out;
  for (const RowTest& test : tests) out += fmt::format("{}({})", out.empty() ? "" : " AND ", test.sql);
  return out;
}

/// " WHEN ... THEN <error>" for each. `which`: behind the word "policy".
std::string violations(const RowTests& tests, const Table& table, std::string_view which = {}) {
  std::string out;
  for (const RowTest& test : tests) {
    const std::string message = fmt::format("new row violates row-level security policy{}{} for table \"{}\"",
                                            test.policy.empty() ? "" : " \"" + test.policy + "\"", which, table.identity.name);
    out += fmt::format(" WHEN NOT coalesce({}, 0) THEN raise_error({}, '42501')", test.sql, quote_text(message));
  }
  return out;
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
    Edits numbered{said.text};
    number_parameters(said, numbered);
    const std::string text = numbered.apply();
    const auto renumbered = text != said.text ? std::optional{parse_statement(text)} : std::nullopt;
    const ParsedStatement& s = renumbered ? *renumbered : said;
    const Head head = explained_head(s);
    changed_ = head.dml.table;
    out_.sql = secured({.s = s, .head = head, .rights = rights}, touched);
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

  /// `known`: what the text touches; nullptr: the examiner has yet to find that.
  std::string secured(const Text& text, const std::set<Touch>* known = nullptr) {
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
    Edits edits{s.text}, probe = fills_view        ? stand_in_for_view(text)
                                 : replaces_target ? stand_in_for_target(text, *target)
                                                   : Edits{s.text};
    for (const ReadSource& source : sources) {
      const auto owner = text.stored ? std::nullopt : examiner_.lent_rights(s, source.name);
      secure_source({s, text.head, owner ? *owner : text.rights, text.stored, owner.has_value(), text.is_locked}, source,
                    harmless, edits, probe);
    }
    if (error_) return {};
    const std::set<Touch> left = found(examiner_.touched_by(parse_statement(probe.apply())));
    require(examiner_.check_unrestricted(left, text.rights));
    if (!replaces_target) return edits.apply();
    for (const Touch& touch : touched)
      if (changes_it(touch)) require(examiner_.check_triggers(touch, of_target.rights));
    if (!restricts_target) return edits.apply();
    const auto reads_it = [&](const Touch& touch) {
      return touch.right == Right::select && same_name(touch.object, stage_name(target->name)) && !touch.column.empty();
    };
    const bool reads = of_partition ? uses.back().right == Right::select : std::ranges::any_of(left, reads_it);
    secure_change(of_target, *target, reads, harmless.of_target(changed, change.where), edits);
    return edits.apply();
  }

  // Reading.

  void secure_source(const Text& text, const ReadSource& source, const HarmlessConditions& harmless, Edits& edits, Edits& probe) {
    const ParsedStatement& s = text.s;
    const std::string name = s.name(source.name);
    const auto partition = partition_with_policies(name);
    const Table* const table = partition && is_restricted(&*partition, text.rights) ? &*partition : schema_.find_table(name);
    const View* const view = table == nullptr ? schema_.find_view(name) : nullptr;
    const size_t begin = s.tokens[source.name - (text.stored ? 2 : 0)].offset, end = s.tokens[source.name].end();
    if (view != nullptr ? examiner_.check_unrestricted({{Right::select, name, {}}}, text.rights).has_value()
                        : !is_restricted(table, text.rights)) {
      if (!text.stored && table != nullptr) edits.insert(begin, "main.");  // it is taken for a table from now on
      if (!text.is_lent) return;
      (void)found(examiner_.add_stand_in(read_stand_in(name), name));
      probe.replace(begin, end, quote_name(read_stand_in(name)));
      return;
    }
    const std::string& object = table != nullptr ? table->name : view->name;
    const std::string columns = found(examiner_.add_stand_in(read_stand_in(object), object));
    const std::string alias = source.alias == source.name ? " AS " + quote_name(name) : "";
    std::string rows = table != nullptr ? visible_rows(text, source, *table, harmless, rowid_results(s, source, *table, edits))
                                        : rows_of_view(*view, columns, text.locks(source));
    // SE14: the root's policies do not hold for a partition, so its bounds keep the statement from the rows that they hide.
    if (is_barrier_view(view) || (view != nullptr && view->kind() == ObjectKind::partition)) {
      const std::string label = fmt::format("visible_{}", ++names_);
      rows = fmt::format("SELECT * FROM ({}) AS {} WHERE 1{} LIMIT -1 OFFSET 0", rows, label, harmless.of_source(source, label));
      barrier_ = view->name;
    }
    // There the name of the changed table means the changed row, at any depth: see rewrite_dml().
    const DmlHead& change = text.head.dml;
    if (view != nullptr && !change.returning.empty() && source.name >= change.returning.first)
      cannot("view " + object, "RETURNING cannot read the view");
    edits.replace(begin, end, fmt::format("({}){}", rows, alias));
    probe.replace(begin, end, quote_name(read_stand_in(object)) + alias);
  }

  /// A subquery has no rowids. Returns the results that give them to the statement as columns, each behind a comma.
  std::string rowid_results(const ParsedStatement& s, const ReadSource& source, const Table& table, Edits& edits) {
    const RowidUses uses{s, source.name, table};
    if (uses.names().empty()) return {};
    if (table.identity.kind == ObjectKind::partition || !uses.hide_from_stars(edits))
      cannot("table " + table.name, "the statement needs its rowids: give it a primary key");
    std::string out;
    for (const std::string& name : uses.names()) out += fmt::format(", {0} AS {0}", name);
    return out;
  }

  std::string visible_rows(const Text& text, const ReadSource& source, const Table& table, const HarmlessConditions& harmless,
                           const std::string& rowids) {
    const std::string alias = fmt::format("visible_{}", ++names_);
    if (same_name(alias, changed_)) cannot("table " + table.name, "a policy needs the name " + alias);
    RowTests tests = tests_of(table, "select", false, alias, text.rights);
    if (text.locks(source)) std::ranges::move(tests_of(table, "update", false, alias, text.rights), std::back_inserter(tests));
    const bool merges = !text.stored && harmless.surround(source);
    return fmt::format("SELECT *{} FROM main.{} AS {} WHERE {}{}", rowids, quote_name(table.name), alias, all_met(tests),
                       merges ? "" : harmless.of_source(source, alias) + " LIMIT -1 OFFSET 0");
  }

  /// As in PostgreSQL, the policies within a view are those for its owner, or with security_invoker for the caller.
  std::string rows_of_view(const View& view, const std::string& columns, bool is_locked) {
    auto owner = examiner_.rights_of_view(view.id);
    if (owner && view.kind() == ObjectKind::partition) owner->lift_force();
    const std::string query = without_truth_words(in_main(ViewText::decode(runnable_sql(view)).sql));
    if (!owner) deny("view " + view.name, "its owner does not exist any more");
    if (!takes_step()) return {};
    const std::string rows = secured({.s = parse_statement(query), .rights = *owner, .stored = true, .is_locked = is_locked});
    return fmt::format("WITH visible_{0}({1}) AS ({2}) SELECT * FROM visible_{0}", ++names_, columns, rows);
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
    RowTests out(1);
    for (const Policy& policy : policies_of(schema_, table.name)) {
      const std::string& expression = is_new && !policy.check.empty() ? policy.check : policy.visible;
      if ((policy.command != "all" && policy.command != command) || expression.empty() || !is_for(policy, table, rights))
        continue;
      std::string sql = condition(table, expression, alias, rights);
      if (policy.permissive) out.front().sql += fmt::format("{}({})", out.front().sql.empty() ? "" : " OR ", sql);
      else out.push_back({std::move(sql), policy.name});
    }
    if (command == "select") reading_.erase(reading);
    std::ranges::sort(out, {}, &RowTest::policy);
    return out.front().sql.empty() ? RowTests{{"0"}} : out;
  }

  /// The role needs rights to the tables that a policy reads, but none to the columns of its own row.
  std::string condition(const Table& table, const std::string& expression, const std::string& alias, const Rights& rights) {
    if (!takes_step()) return {};
    const auto read = reader_.condition(schema_, table, expression, fmt::format("policy{}_", ++names_));
    if (!read) return require(std::unexpected(read.error())), "";
    auto known = schema_.derived<OwnRowConditions>()->of({table.id, read->sql}, [&] { return of_own_row(table, *read); });
    if (!known) known = with_inner_policies(table, *read, rights);
    if (error_) return {};
    for (const std::string& label : known->labels())
      if (same_name(label, unquote(alias)) || same_name(label, changed_))
        cannot("table " + table.name, "a policy needs the name " + label);
    return known->with_alias(alias);
  }

  /// A condition that reads only its own row is the same for all roles and statements. nullptr: it may read more.
  std::shared_ptr<const ConditionTemplate> of_own_row(const Table& table, const PolicyReader::Condition& read) {
    const std::string stand_in = read_stand_in(table.name);
    const ConditionQuery query{table, read};
    const ParsedStatement whole = parse_statement(query.sql);
    if (sources_of(whole).size() != 1 || !examiner_.add_stand_in(stand_in, table.name)) return nullptr;
    const auto touched = examiner_.touched_by(whole);
    if (!touched || !std::ranges::all_of(*touched, [&](const Touch& touch) { return same_name(touch.object, stand_in); }))
      return nullptr;
    const ParsedStatement s = parse_statement(std::string_view{query.sql}.substr(query.head.size()));
    return s.tree().root() == nullptr ? nullptr : std::make_shared<const ConditionTemplate>(s, read.alias);
  }

  /// The relations that a condition reads get their own policies. nullptr: there was an error.
  std::shared_ptr<const ConditionTemplate> with_inner_policies(const Table& table, const PolicyReader::Condition& read,
                                                               const Rights& rights) {
    (void)found(examiner_.add_stand_in(read_stand_in(table.name), table.name));
    const ConditionQuery query{table, read};
    const ParsedStatement plain = parse_statement(query.sql);
    const std::set<Touch> touched = found(examiner_.touched_by(plain));
    require(examiner_.check_rights(touched, rights));
    const std::string whole = secured({.s = plain, .rights = rights, .stored = true}, &touched);
    if (error_) return nullptr;
    const ParsedStatement s = parse_statement(std::string_view{whole}.substr(query.head.size()));
    require_tree(s);
    return error_ ? nullptr : std::make_shared<const ConditionTemplate>(s, read.alias);
  }

  // Changes.

  /// Returns the table whose policies a change of this one has to meet.
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the target belongs to the schema
  const Table& governing(const Table& target) const { return partition_ ? *partition_ : target; }

  /// A stand-in has no indexes, so an upsert names none.
  Edits stand_in_for_target(const Text& text, const Table& table) {
    const ParsedStatement& s = text.s;
    const DmlHead& change = text.head.dml;
    const bool resolves = change.on_conflict != OnConflict::none || descriptor_of(table).has_conflict_clause;
    const std::vector<UpsertClause> upserts = upsert_clauses(s, change);
    if (resolves || upserts.size() > 1)
      cannot("table " + table.name, "SQLite's own ways to resolve conflicts cannot follow policies");
    (void)found(examiner_.add_stand_in(stage_name(table.name), table.name));
    Edits probe = rename_target(s, change, table);
    if (!change.upsert.empty() && !error_)
      probe.replace(s.tokens[change.upsert.first + 1].end(), s.tokens[upserts.front().key.last].offset, " ");
    return probe;
  }

  bool is_insert_into_view(const Head& head) const {
    const View* const view = schema_.find_view(head.dml.table);
    return head.kind == StatementKind::insert && view != nullptr && view->kind() == ObjectKind::view;
  }

  /// RETURNING names the view, but gets only the rows that the statement has given to its triggers.
  Edits stand_in_for_view(const Text& text) {
    Table view;
    view.name = text.head.dml.table;
    (void)found(examiner_.add_stand_in(stage_name(view.name), view.name));
    return rename_target(text.s, text.head.dml, view);
  }

  /// `reads`: it names columns of the table's rows, which then have to be visible.
  RowTests tests_of_change(const Text& text, const Table& table, bool reads, std::string_view command, bool is_new,
                           const std::string& alias) {
    RowTests out = tests_of(governing(table), command, is_new, quote_name(alias), text.rights);
    for (RowTest& test : reads ? tests_of(governing(table), "select", false, quote_name(alias), text.rights) : RowTests{})
      if (std::ranges::count(out, test.sql, &RowTest::sql) == 0) out.push_back(std::move(test));
    return out;
  }

  /// Behind the last token before RETURNING.
  static size_t end_of_body(const Text& text) {
    const DmlHead& change = text.head.dml;
    const size_t tail = !change.returning.empty()     ? change.returning.first - 1
                        : !change.order_limit.empty() ? change.order_limit.first
                                                      : text.s.tokens.size();
    return text.s.tokens[tail - 1].end();
  }

  /// The WHERE at the end of the statement's body, which it may lack, becomes the last branch of a CASE that begins so.
  static void guard(const Text& text, TokenSpan where, const std::string& start, Edits& edits, const std::string& rest = {}) {
    if (where.empty()) return edits.insert(end_of_body(text), fmt::format(" WHERE {} 1{} END ", start, rest));
    edits.insert(text.s.tokens[where.first].offset, fmt::format(" {} (", start));
    edits.insert(end_of_body(text), fmt::format("){} END ", rest));
  }

  /// `comparisons`: the harmless ones of its WHERE.
  void secure_change(const Text& text, const Table& table, bool reads, const std::string& comparisons, Edits& edits) {
    const DmlHead& change = text.head.dml;
    const bool inserts = text.head.kind == StatementKind::insert, deletes = text.head.kind == StatementKind::erase;
    const UpsertClause upsert = change.upsert.empty() ? UpsertClause{} : upsert_clauses(text.s, change).front();
    const bool upserts = !upsert.set.empty();
    reads = reads || upserts || !upsert.key.empty();
    if (!change.upsert.empty()) secure_conflicts(text, upsert, table, reads, edits);
    const std::string& alias = change.alias.empty() ? table.name : change.alias;
    if (!inserts && is_locked_source(text.s, std::max(change.target.last, change.alias_clause.last) -
                                                 1)) {  // MERGE skips no row that it has found
      const std::string visible = all_met(tests_of(governing(table), "select", false, quote_name(alias), text.rights));
      const RowTests tests = tests_of(governing(table), deletes ? "delete" : "update", false, quote_name(alias), text.rights);
      guard(text, change.where, fmt::format("{0}{1} AND CASE WHEN {0} THEN CASE WHEN", visible, comparisons), edits,
            fmt::format(" THEN CASE{} ELSE 1 END END", violations(tests, table, " (USING expression)")));
    } else if (!inserts) {
      const std::string met = all_met(tests_of_change(text, table, reads, deletes ? "delete" : "update", false, alias));
      guard(text, change.where, fmt::format("{0}{1} AND CASE WHEN {0} THEN", met, comparisons), edits);
    }
    if (deletes) return;
    // RETURNING knows no alias, and cannot tell whether an upsert has found a row.
    std::string check = violations(tests_of_change(text, table, reads, inserts ? "insert" : "update", true, table.name), table);
    if (upserts && all_met(tests_of(governing(table), "update", false, "updated", text.rights)) != "(0)")
      check += violations(tests_of(governing(table), "update", true, quote_name(table.name), text.rights), table);
    if (change.returning.empty()) edits.insert(end_of_body(text), fmt::format(" RETURNING CASE{} END ", check));
    else edits.insert(text.s.tokens[change.returning.last - 1].end(), fmt::format(", CASE{} END ", check));
    out_.has_check = true;
  }

  /// A row that is refused is so whether or not it meets another one, or its keys would tell which hidden rows there are. So every conflict
  /// leads to a DO UPDATE, whose WHERE checks the proposed row.
  void secure_conflicts(const Text& text, const UpsertClause& upsert, const Table& table, bool reads, Edits& edits) {
    const ParsedStatement& s = text.s;
    const std::string& alias = text.head.dml.alias.empty() ? table.name : text.head.dml.alias;
    if (same_name(alias, "excluded")) cannot("table " + table.name, "a policy needs the name excluded");
    const std::string proposed = "CASE" + violations(tests_of_change(text, table, reads, "insert", true, "excluded"), table);
    const std::string column = quote_name(std::ranges::find(table.columns, Generated::no, &Column::generated)->name);
    const std::string message = fmt::format("duplicate key value violates a unique constraint of table \"{}\"", table.name);
    // The planner knows that this form updates nothing, and so fires no trigger of UPDATE.
    const auto checking = [&](bool skips) {
      return fmt::format("UPDATE SET {0} = {0} WHERE CASE WHEN ({1} ELSE {2:d} END) THEN 0 ELSE raise_error({3}, '23505') END",
                         column, proposed, skips, quote_text(message));
    };
    if (upsert.set.empty()) {
      edits.replace(s.tokens[upsert.action].offset, s.tokens[upsert.action].end(), checking(true));
    } else {
      const std::string found =
          violations(tests_of_change(text, table, reads, "update", false, alias), table, " (USING expression)");
      guard(text, upsert.where, proposed + found + " ELSE", edits);
    }
    if (!upsert.key.empty()) edits.insert(end_of_body(text), fmt::format(" ON CONFLICT DO {} ", checking(false)));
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
  size_t names_ = 0;
  size_t steps_ = 0;
};

}  // namespace

SqlResult<Secured> with_policies(const ParsedStatement& s, const std::set<Touch>* touched, const Schema& schema,
                                 const Access& roles, const Access& grants, const Rights& rights, Examiner& examiner,
                                 PolicyReader& reader) {
  return Securer{schema, roles, grants, examiner, reader}.statement(s, touched, rights);
}

std::string in_main(std::string_view query) {
  const ParsedStatement s = parse_statement(query);
  const SyntaxTree& tree = s.tree();
  Edits edits{query};
  for (const auto& [schema, name] : sources_of(s))
    if (schema == name && !s.symbol(name + 1, "(") && tree.common_table_at(name) == nullptr)
      edits.insert(s.tokens[name].offset, " main.");
  return edits.apply();
}

}  // namespace ddb::sql
