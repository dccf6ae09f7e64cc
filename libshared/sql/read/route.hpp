// EXPLAIN ROUTE: which ranges a statement asks, and for what. EXPLAIN ROUTE ANALYZE: what they answered.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/key_ranges.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql {

/// A path as EXPLAIN QUERY PLAN shows it: "by_name(name=?) rows=3".
struct PathLabel {
  std::string_view path;
  std::optional<uint64_t> rows;  // estimated, for one loop; nullopt: there are no statistics

  std::string text() const;
  static PathLabel parse(std::string_view text);
};

/// One way in which a statement reads a table.
struct RouteAccess {
  uint64_t table = 0;
  uint64_t index = 0;              // whose entries; zero: the rows
  std::string path;                // as EXPLAIN QUERY PLAN names it
  std::string pushed;              // what the ranges do; empty: they give out all of what is asked for
  std::vector<env::KeySpan> spans; // as far as they are known
  std::optional<uint64_t> estimate = {};  // rows that one loop examines
  uint64_t loops = 0;              // how often SQLite has begun it
};

/// A part of the statement that some gateway runs by itself.
struct RouteFragment {
  struct Result {
    std::string gateway;
    uint64_t rows = 0;
    uint64_t bytes = 0;
    uint64_t examined = 0;
  };

  std::string table;  // which the fragments divide,
  std::string column;  // by this
  size_t number = 0;  // from 1
  size_t count = 0;
  std::string pushed;
  Result result{};  // once it has run
};

/// An operator of a plan that runs in batches. Its inputs follow it.
struct RouteOperator {
  size_t depth = 0;    // zero: the root of a step
  std::string name{};  // "scan sale", "left join"
  std::string pushed{};  // what the nodes do for a scan; empty for other operators
  uint64_t estimate = 0;  // rows
  uint64_t rows = 0;      // that it has returned; of a scan, that the nodes have sent
};

/// What a statement's cursors tell while they run.
struct RouteLog {
  static constexpr size_t spans_max = 1000;  // of one access

  bool dry = false;  // cursors say what they would read, and read nothing
  std::vector<RouteAccess> accesses;
  std::vector<env::ReadTrace> reads;
  std::set<uint64_t> loaded;  // tables that were read whole, to serve look-ups from memory
  uint64_t round_trips = 0;  // sequential ones, of the whole statement
  std::vector<RouteFragment> fragments;
  std::string unsplit;  // why a query of a large table has none
  std::vector<RouteOperator> batches;
  std::vector<std::string> unbatched;  // why a query of many rows, or a part of it, does not run in batches

  void note(const Table& table, const ReadPlan& plan, const std::vector<KeyPiece>& pieces, bool totals);
  /// After note(), or in its place if the statement had the rows in memory.
  void count_loop(const Table& table, const PathLabel& label);
};

/// "where a>? AND b IS NULL; columns a, c; limit".
std::string pushed_parts(const Table& table, const ReadPlan& plan, bool totals);

struct RouteStatement {
  bool analyze = false;
  std::string_view sql;  // what is explained
};
/// nullopt: it is no EXPLAIN ROUTE.
std::optional<RouteStatement> find_route(const ParsedStatement& s);

using RouteRows = std::vector<std::vector<codec::Value>>;
std::vector<ColumnInfo> route_columns(bool analyze);
/// A row per access and range. `kv` knows the ranges.
Result<RouteRows> route_rows(env::Kv& kv, const Schema& schema, const RouteLog& log);
/// The rows that EXPLAIN QUERY PLAN has for batches and fragments, after SQLite's own.
RouteRows added_plan_rows(const RouteLog& log);
/// A row per table or index and range that was asked, then their total. `ms`: how long all of it took.
Result<RouteRows> analyzed_rows(env::Kv& kv, const Schema& schema, const RouteLog& log, double ms);

}  // namespace ddb::sql
