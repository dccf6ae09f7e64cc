// What a gateway asks a node to compute from the rows of a scan. On the wire: append fields only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "batch/aggregation.hpp"
#include "batch/key_filter.hpp"
#include "batch/program.hpp"
#include "batch/top_n.hpp"
#include "codec/selection.hpp"

namespace ddb::batch {

struct ScanKeyFilter {
  uint32_t expression = 0;
  KeyFilter filter{};

  static constexpr auto fields() { return FieldList<&ScanKeyFilter::expression, &ScanKeyFilter::filter>{}; }
};

/// The fields apply in their order. Expressions are positions of steps in `program`, which reads `columns`.
struct ScanProgram {
  /// The limit of each list here and in the aggregation.
  static constexpr size_t items_max = 1000;

  std::vector<codec::SelectKeyPart> key{};
  std::vector<codec::SelectColumn> columns{};
  Program program{};
  std::optional<uint32_t> filter{};
  std::vector<ScanKeyFilter> key_filters{};
  /// With it, the pages are for HashAggregate::merge(), and the fields below are empty.
  std::optional<Aggregation> aggregation{};
  std::vector<uint32_t> projection{};
  /// With it, each request returns only its first rows in `order`, which names columns of the projection.
  std::optional<uint64_t> limit{};
  std::vector<SortKey> order{};
  /// Further columns of the table, which a node may cache while it reads the rows anyway. They never change the answer.
  std::vector<codec::SelectColumn> spare_columns{};

  static constexpr auto fields() {
    return FieldList<&ScanProgram::key, &ScanProgram::columns, &ScanProgram::program, &ScanProgram::filter,
                     &ScanProgram::key_filters, &ScanProgram::aggregation, &ScanProgram::projection, &ScanProgram::limit,
                     &ScanProgram::order, &ScanProgram::spare_columns>{};
  }
};

/// No MessagePack begins like this, so a node that expects a codec::Selection refuses the request (UP1).
constexpr BytesView scan_program_prefix = "\xc1P";
inline bool is_scan_program(BytesView select) { return select.starts_with(scan_program_prefix); }

/// Returns the `select` of a scan.
Bytes encode_scan_program(const ScanProgram& scan);
/// Safe for any bytes. bad_data: they are malformed, or refer to what is not there. ScanRunner::open() checks the steps.
Result<ScanProgram> decode_scan_program(BytesView select);

}  // namespace ddb::batch
