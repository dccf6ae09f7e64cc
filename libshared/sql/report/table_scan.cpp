#include "sql/report/table_scan.hpp"

#include <algorithm>
#include <utility>

#include "batch/page.hpp"
#include "sql/read/route.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/report/scalar_runtime.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql::report {

namespace {

constexpr size_t spare_columns_max = 24;  // including the wanted ones
constexpr uint32_t scan_rows_max = 1 << 16;
constexpr uint32_t scan_bytes_max = 1 << 20;
constexpr uint32_t scan_group_bytes_max = 8 << 20;  // of a hash table, whose pages are much smaller
constexpr uint32_t scan_pages_ahead = 8;

}  // namespace

bool runs_in_nodes(const Operator& consumer, const Operator& input) {
  if (!std::holds_alternative<Scan>(input.action)) return false;
  if (const auto* const project = std::get_if<Project>(&consumer.action))
    return std::ranges::none_of(project->columns, &Scalar::needs_gateway, &Computed::value);
  if (const auto* const top = std::get_if<TopN>(&consumer.action))
    return std::ranges::none_of(top->order, &Scalar::needs_gateway, &TopN::Term::key);
  const auto* const aggregate = std::get_if<Aggregate>(&consumer.action);
  const auto needs_gateway = [](const AggregateCall& call) {
    return (call.argument && call.argument->needs_gateway()) || (call.filter && call.filter->needs_gateway());
  };
  return aggregate != nullptr && std::ranges::none_of(aggregate->keys, &Scalar::needs_gateway, &Computed::value) &&
         std::ranges::none_of(aggregate->calls, needs_gateway, &Aggregate::Call::call);
}

void note_scan(const Table& table, const env::KeySpan& span, RouteLog& log) {
  log.accesses.push_back({.table = table.id, .path = "batches", .pushed = "program", .spans = {span}, .loops = 1});
}

TableScan::TableScan(const Scan& scan, ScalarRuntime& scalars, const std::map<uint32_t, BuiltKeys>& built)
    : scan_{scan}, scalars_{scalars}, built_{built} {
  const Table& table = *scan.table;
  RowSelection rows{table};
  program_.key = rows.selection().key;
  for (const Scan::Read& read : scan.reads) {
    const bool is_rowid = read.column == rowid_column || read.column == table.rowid_alias;
    const uint32_t place =
        rows.column(is_rowid && table.clustering == Clustering::rowid ? table.key_columns().back().column : read.column);
    program_.columns.push_back(rows.selection().columns[place]);
    layout_.push_back(read.id);
  }
  const auto wanted = std::ssize(rows.selection().columns);
  for (const Column& column : table.columns)
    if (column.generated == Generated::no && rows.selection().columns.size() < spare_columns_max) rows.column(column.id);
  program_.spare_columns.assign(rows.selection().columns.begin() + wanted, rows.selection().columns.end());
}

Result<void> TableScan::run(Reader& reader, RouteLog* log, const ChunkSink& sink) {
  if (auto added = add_filters(); !added) return added;
  env::ScanRequest request{span(), false, scan_rows_max, scan_bytes_max, scan_pages_ahead, batch::encode_scan_program(program_)};
  if (program_.aggregation) request.bytes_max = scan_group_bytes_max;
  if (request.span.start >= request.span.end) return {};
  size_t traced = log != nullptr ? log->reads.size() : 0;
  if (log != nullptr) note_scan(*scan_.table, request.span, *log);
  for (;;) {
    auto answer = reader.scan_stored(request);
    if (!answer) return std::unexpected(answer.error());
    for (; log != nullptr && traced < log->reads.size(); ++traced) log->reads[traced].rows = 0;  // it has counted pages
    for (const env::KeyValue& page : answer->rows) {
      auto taken = take_page(page, sink);
      if (!taken && answer->rest) reader.leave(*answer->rest);
      if (!taken) return taken;
    }
    if (!answer->rest) return {};
    request.span = *std::move(answer->rest);
  }
}

Result<void> TableScan::take_page(const env::KeyValue& page, const ChunkSink& sink) const {
  if (page.value.empty()) return batch::decline(page.key);
  const auto chunk = batch::decode_page(page.value);
  if (!chunk) return std::unexpected(chunk.error());
  if (!program_.aggregation && chunk->columns.size() != program_.projection.size())
    return fail(Code::bad_data, "a node has returned other columns than it was asked for");
  return sink(*chunk);
}

Result<void> TableScan::add_filters() {
  if (!scan_.conditions.empty()) {
    const auto filter = scalars_.lower(kernel_scalar(batch::Op::logical_and, scan_.conditions), layout_, program_.program);
    if (!filter) return std::unexpected(filter.error());
    program_.filter = *filter;
  }
  for (const KeyFilter& wanted : scan_.key_filters) {
    const auto built = built_.find(wanted.number);
    if (built == built_.end() || !built->second.filter) continue;
    const auto key = scalars_.lower(wanted.key, layout_, program_.program);
    if (!key) return std::unexpected(key.error());
    program_.key_filters.push_back({*key, *built->second.filter});
  }
  return program_.program.validate(layout_.size());
}

env::KeySpan TableScan::span() {
  Bytes prefix = row_prefix(*scan_.table);
  const KeyBounds& bounds = scan_.bounds;
  for (size_t i = 0; const KeyColumn& part : scan_.table->key_columns()) {
    const auto key_of = [&](const Value& value) {
      Bytes key = prefix;
      codec::append_key_part(key, codec::to_view(value), part.order());
      return key;
    };
    if (i < bounds.equal.size()) {
      const auto value = key_value(bounds.equal[i++], part);
      if (!value) break;
      prefix = key_of(*value);
      continue;
    }
    env::KeySpan keys{prefix, prefix_end(prefix)};
    const auto narrow = [&](const std::optional<Value>& bound, bool is_upper) {
      if (!bound) return;
      if (is_upper == part.descending) keys.start = std::max(keys.start, key_of(*bound));
      else keys.end = std::min(keys.end, prefix_end(key_of(*bound)));
    };
    narrow(key_value(bounds.lower, part), false);
    narrow(key_value(bounds.upper, part), true);
    if (const batch::Vector* const joined = joined_integers(part)) {
      narrow(joined->low, false);
      narrow(joined->high, true);
    }
    return keys;
  }
  return {prefix, prefix_end(prefix)};
}

/// nullopt: there is no constant, or the keys of this column do not sort as they compare with it.
std::optional<Value> TableScan::key_value(const std::optional<Scalar>& constant, const KeyColumn& part) {
  if (!constant || other_collation_version(*scan_.table) != nullptr) return std::nullopt;
  auto value = scalars_.value_of(*constant);
  return value && sorts_as_key(*value, part.collation) ? std::optional{*std::move(value)} : std::nullopt;
}

/// The only values of this column that a join can match, if they are integers; else nullptr.
const batch::Vector* TableScan::joined_integers(const KeyColumn& part) const {
  const auto read = std::ranges::find(scan_.reads, part.column, &Scan::Read::column);
  if (read == scan_.reads.end() || part.collation != Collation::binary) return nullptr;
  for (const KeyFilter& wanted : scan_.key_filters) {
    const auto built = built_.find(wanted.number);
    if (built != built_.end() && wanted.key == column_scalar(read->id) && built->second.values.type == batch::Type::integer)
      return &built->second.values;
  }
  return nullptr;
}

}  // namespace ddb::sql::report
