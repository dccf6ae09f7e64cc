// Has the nodes run a program over the rows of one table.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "batch/scan_program.hpp"
#include "env/kv.hpp"
#include "sql/report/plan.hpp"

namespace ddb::sql {
class Reader;
struct RouteLog;
}  // namespace ddb::sql

namespace ddb::sql::report {

class ScalarRuntime;

/// UP1: nodes get programs from this level of the cluster on.
constexpr uint32_t level_of_scan_programs = 9;

using ChunkSink = std::function<Result<void>(const batch::Chunk&)>;

/// What a join knows about one key of its built side.
struct BuiltKeys {
  batch::Vector values{};
  std::optional<batch::KeyFilter> filter{};
};

/// True if `consumer` reads `input` within the nodes, which then send only the results of its expressions.
bool runs_in_nodes(const Operator& consumer, const Operator& input);
/// Adds a scan to what EXPLAIN ROUTE shows.
void note_scan(const Table& table, const env::KeySpan& span, RouteLog& log);

/// One run of a Scan. Borrows its arguments.
class TableScan {
 public:
  /// `built`: by the numbers of key filters. Those that it lacks are not applied.
  TableScan(const Scan& scan, ScalarRuntime& scalars, const std::map<uint32_t, BuiltKeys>& built);

  /// The columns that the program's expressions read.
  const std::vector<ColumnId>& layout() const { return layout_; }
  /// The caller adds a projection or an aggregation before run().
  batch::ScanProgram& program() { return program_; }
  /// Passes on the pages of all ranges, in their order. `log` may be nullptr. Errors: batch::decline(), of env::KvTxn, of the sink.
  Result<void> run(Reader& reader, RouteLog* log, const ChunkSink& sink);

 private:
  Result<void> add_filters();
  env::KeySpan span();
  std::optional<codec::Value> key_value(const std::optional<Scalar>& constant, const KeyColumn& part);
  const batch::Vector* joined_integers(const KeyColumn& part) const;
  Result<void> take_page(const env::KeyValue& page, const ChunkSink& sink) const;

  const Scan& scan_;
  ScalarRuntime& scalars_;
  const std::map<uint32_t, BuiltKeys>& built_;
  std::vector<ColumnId> layout_;
  batch::ScanProgram program_;
};

}  // namespace ddb::sql::report
