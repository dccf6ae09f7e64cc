// Plans an INSERT, UPDATE or DELETE by the kind of its target, or the EXPLAIN of one.
#pragma once

#include "sql/execute/planning_context.hpp"
#include "sql/rewrite/stage_change.hpp"

namespace ddb::sql {

/// `head` is always that of the change, also behind an EXPLAIN.
class ChangePlanner : private PlanningContext {
 public:
  explicit ChangePlanner(const PlanningContext& context) : PlanningContext{context} {}

  SqlResult<Plan> plan(const ParsedStatement& s, const Head& head) const;
  /// Plans a statement that runs as SQLite has prepared it: a change or definition of a temporary object.
  SqlResult<Plan> of_temporary(const ParsedStatement& s) const;
  /// The same for a statement of which the executor knows nothing. Mostly SQLite says what is wrong with it.
  SqlResult<Plan> of_unknown(const ParsedStatement& s) const;

 private:
  SqlResult<Plan> of_view(const ParsedStatement& s, const Head& head) const;
  SqlResult<Plan> of_triggers(const ParsedStatement& s, SqlResult<Query> query, Staging staging) const;
  SqlResult<Plan> of_table(const ParsedStatement& s, const Head& head, const Table& table) const;
  bool must_convert(const ParsedStatement& s, const Table& table) const;
  SqlResult<Plan> with_types(const ParsedStatement& s, const Head& head, const Table& table) const;
  SqlResult<Plan> on_stage(const ParsedStatement& s, const Head& head, const Table& table) const;
  Staging staging_of(const ParsedStatement& s, const Head& head, const Table& table) const;
  SqlResult<std::optional<RowLoad>> move_to_stage(const ParsedStatement& s, const Head& head, const Table& table,
                                                  const Staging& staging, Replacements& changes) const;
  SqlResult<Search> search_of(const ParsedStatement& s, const Table& table, const Subtree& load, const Plan& plan) const;
  Insertion insertion_of(const ParsedStatement& s, const Table& table) const;
  void add_shortcuts(const ParsedStatement& s, const Table& table, const Replacements& changes, Plan& plan) const;
  std::optional<Insertion::Source> source_of(const ParsedStatement& s, const Table& table, const Replacements& changes) const;
  SqlResult<void> add_programs(const ParsedStatement& s, const Table* table, Plan& plan, ChangePrograms& programs) const;
  SqlError refusal_without_tree(const ParsedStatement& s) const;
  SqlError refusal(const ParsedStatement& s, const DmlHead& head, const Table& table, SqlError error) const;
};

}  // namespace ddb::sql
