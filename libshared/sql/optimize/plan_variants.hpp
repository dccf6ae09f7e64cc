// The prepared forms of one statement: one for each class of parameter values that it has been run with.
#pragma once

#include <list>
#include <memory>
#include <span>
#include <vector>

#include "sql/optimize/rewrite.hpp"
#include "sql/read/read_table.hpp"

namespace ddb::sql::optimize {

/// What a session plans with.
struct Connection {
  sqlite3* db;
  ReadTables& tables;
  FunctionKinds& functions;
  const VisibleRelations& names;  // the same for all uses of a PlanVariants
};

/// Not thread-safe.
class PlanVariants {
 public:
  /// `queries`: all that the statement runs, prepared as they were written; they must outlive this. `changes`: it changes rows.
  /// `report`: the one among them that may run in batches; nullptr: none.
  PlanVariants(const Connection& connection, const std::vector<Query*>& queries, bool changes, const Query* report);

  /// Those that it reads, also through views. None: there is nothing to choose.
  const std::vector<const Table*>& tables() const { return tables_; }
  /// Its first query, with numbered parameters and the queries of its views; nullptr: no rule may change it.
  StatementPtr editable_tree() const;
  /// There is more than one way to read them.
  bool needs_statistics() const { return needs_statistics_; }
  const StatisticsByTable& statistics() const { return statistics_; }
  /// Forgets the variants that were made with others.
  void use_statistics(StatisticsByTable statistics);

  /// Puts the variant for these values in place of the queries, none of which may be running. If SQLite refuses a rewritten
  /// text, the statement keeps its own.
  void choose(const Connection& connection, std::span<const ValueView> parameters);
  /// Of the chosen variant, for when SQLite prepares one of its queries again; nullptr: none.
  std::shared_ptr<const PlanHints> hints(const Query& query) const;
  /// The chosen variant reads its min() or max() from an index.
  bool reads_extremes() const { return !variants_.empty() && variants_.front().reads_extremes; }
  /// True if may_have_long_reads() holds for the chosen variant of `report`.
  bool has_long_reads() const { return !variants_.empty() && variants_.front().has_long_reads; }

 private:
  struct Slot {
    Query* query;
    std::string written;
    StatementPtr expanded;  // with numbered parameters, and the queries of its views
    bool is_editable;
    bool joins_stage;
  };
  struct Variant {
    std::vector<Constants::Guard> guards;
    std::vector<Query> queries;  // by slot; none: the statement's own serve. While it is chosen, these are the statement's own
    std::vector<std::shared_ptr<const PlanHints>> hints;  // by slot
    bool reads_extremes = false;
    bool has_long_reads = false;
  };

  void add_slot(const Connection& connection, Query& query);
  Variant make_variant(const Connection& connection);
  bool prepare(const Connection& connection, const std::vector<StatementPtr>& rewritten, Variant& variant) const;
  void swap_queries();

  const bool changes_;
  const Query* const report_;
  Constants constants_;
  std::vector<Slot> slots_;
  std::vector<const Table*> tables_;
  bool needs_statistics_ = false;
  StatisticsByTable statistics_;
  std::list<Variant> variants_;  // most recently used first; that one is chosen
};

}  // namespace ddb::sql::optimize
