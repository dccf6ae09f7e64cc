#include "sql/session/fragment_query.hpp"

#include "codec/row.hpp"
#include "sql/execute/fragment_runner.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

namespace {

class EncodedRows final : public RowSink {
 public:
  explicit EncodedRows(FragmentSink& to) : to_{to} {}
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override { return to_.add({}, codec::encode_row(0, values)); }

 private:
  FragmentSink& to_;
};

/// The sender may have heard of a new schema version first.
Result<void> begin_fragment(Executor& executor, const QueryFragment& fragment, Timestamp read_ts) {
  executor.settings().migration = fragment.migration;
  for (bool has_looked = false;; has_looked = true) {
    if (auto begun = executor.control().begin({read_ts}); !begun) return begun;
    if (fragment_fingerprint(executor.workspace(), fragment.tables) == fragment.fingerprint) return {};
    executor.control().rollback();
    if (has_looked || !executor.context().catalog_.newest_schema())
      return fail(Code::refused, "another gateway differs in its schema version, its SQLite or case_sensitive_like");
  }
}

}  // namespace

Result<FragmentSummary> run_query_fragment(Executor& executor, const QueryFragment& fragment, Timestamp read_ts,
                                           FragmentSink& sink) {
  const auto slices = executor.progress().time_slices();  // FR6: one costly function must not stall all gateways
  auto values = unpack_values(fragment.parameters);
  if (!values) return std::unexpected(values.error());
  std::vector<Parameter> parameters;
  for (Value& value : *values) parameters.push_back({{}, std::move(value)});
  if (auto begun = begin_fragment(executor, fragment, read_ts); !begun) return std::unexpected(begun.error());
  const env::ReadCounts& counts = executor.settings().lock_limits.counts;
  const uint64_t examined_before = counts.rows_examined;
  EncodedRows rows{sink};
  const auto done = executor.run({.sql = fragment.sql, .parameters = parameters, .is_fragment = true}, rows, {});
  FragmentSummary summary{done ? executor.transaction()->read_set() : env::ReadSet{}, counts.rows_examined - examined_before};
  executor.control().rollback();
  if (!done) return std::unexpected(from_sql_error(done.error()));
  return summary;
}

}  // namespace ddb::sql
