#include "batch/scan_program.hpp"

#include <algorithm>

#include "codec/archive.hpp"

namespace ddb::batch {

namespace {

bool is_built_in(codec::Collation collation) { return collation <= codec::Collation::decimal; }

template <class Item, class Predicate>
bool is_valid_list(const std::vector<Item>& items, Predicate is_valid_item) {
  return items.size() <= ScanProgram::items_max && std::ranges::all_of(items, is_valid_item);
}

bool is_valid_aggregation(const Aggregation& aggregation, size_t steps) {
  return is_valid_list(aggregation.keys,
                       [&](const GroupKey& key) { return key.expression < steps && is_built_in(key.equality.collation); }) &&
         is_valid_list(aggregation.aggregates, [&](const Aggregate& one) {
           return one.function <= AggregateFunction::sole && is_built_in(one.collation) && (!one.filter || *one.filter < steps) &&
                  (one.function == AggregateFunction::count_rows || one.argument < steps);
         });
}

bool is_valid_scan(const ScanProgram& scan) {
  const size_t steps = scan.program.steps.size();
  if (scan.aggregation && (!scan.projection.empty() || scan.limit || !is_valid_aggregation(*scan.aggregation, steps)))
    return false;
  const auto is_valid_column = [&](const codec::SelectColumn& one) { return !one.part || *one.part < scan.key.size(); };
  return scan.key.size() <= ScanProgram::items_max && (!scan.filter || *scan.filter < steps) &&
         is_valid_list(scan.columns, is_valid_column) && is_valid_list(scan.spare_columns, is_valid_column) &&
         is_valid_list(scan.key_filters,
                       [&](const ScanKeyFilter& one) { return one.expression < steps && is_built_in(one.filter.collation); }) &&
         is_valid_list(scan.projection, [&](uint32_t expression) { return expression < steps; }) &&
         is_valid_list(scan.order,
                       [&](const SortKey& key) { return key.column < scan.projection.size() && is_built_in(key.collation); });
}

}  // namespace

Bytes encode_scan_program(const ScanProgram& scan) { return Bytes{scan_program_prefix} + codec::encode(scan); }

Result<ScanProgram> decode_scan_program(BytesView select) {
  if (is_scan_program(select))
    if (auto scan = codec::decode<ScanProgram>(select.substr(scan_program_prefix.size())); scan && is_valid_scan(*scan))
      return scan;
  return fail(Code::bad_data, "the program of a scan is malformed");
}

}  // namespace ddb::batch
