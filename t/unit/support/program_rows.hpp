// Compares what a scan with a program returns with the stored rows.
#pragma once

#include <span>
#include <vector>

#include "batch/page.hpp"
#include "batch/scan_program.hpp"
#include "env/random.hpp"

namespace ddb::test {

/// The `select` that returns these columns of every row.
inline Bytes select_columns(const std::vector<codec::SelectColumn>& columns) {
  batch::ScanProgram scan{.columns = columns, .spare_columns = {{0, {}, {}}}};
  for (uint32_t i = 0; i < columns.size(); ++i) scan.projection.push_back(scan.program.column(i));
  return batch::encode_scan_program(scan);
}

/// Returns the values of an answer's pages, row by row.
inline std::vector<codec::Value> values_of_pages(std::span<const env::KeyValue> pages) {
  std::vector<codec::Value> values;
  for (const env::KeyValue& page : pages) {
    const batch::Chunk chunk = batch::decode_page(page.value).value();
    for (uint32_t row = 0; row < chunk.size; ++row)
      for (const batch::Vector& column : chunk.columns) values.push_back(column.value(row));
  }
  return values;
}

/// The same from stored rows, without any code of batches.
inline std::vector<codec::Value> values_of_rows(std::span<const env::KeyValue> rows,
                                                const std::vector<codec::SelectColumn>& columns) {
  std::vector<codec::Value> values;
  codec::RowReader reader;
  for (const env::KeyValue& row : rows) {
    for (const codec::SelectColumn& column : columns) {
      reader.open(row.value).value();
      const bool has_default = column.cell >= reader.cells() && !column.missing.empty();
      if (has_default) reader.open(column.missing).value();
      values.push_back(codec::to_owned(reader.cell(has_default ? 0 : column.cell).value()));
    }
  }
  return values;
}

/// A number, a constant, and mostly a value of any type.
inline Bytes random_cells(Random& random) {
  using Text = std::string_view;
  const codec::ValueView any[] = {{}, int64_t{7}, 2.5, 3.0, Text{"1.50"}, Text{"2024-02-29"}, Text{"word"}, codec::BlobView{"b"}};
  const codec::ValueView cells[] = {static_cast<int64_t>(random.below(1'000'000)), Text{"same"},
                                    any[random.below(std::size(any))]};
  return codec::encode_row(1, {cells, random.below(4) == 0 ? 2U : 3U});
}

/// One or two columns of such rows, with varying defaults.
inline std::vector<codec::SelectColumn> random_columns(Random& random) {
  std::vector<codec::SelectColumn> columns(1 + random.below(2));
  for (codec::SelectColumn& column : columns) {
    column.cell = static_cast<uint32_t>(random.below(3));
    const codec::ValueView missing = static_cast<int64_t>(random.below(2));
    if (column.cell == 2) column.missing = codec::encode_row(0, {&missing, 1});
  }
  return columns;
}

}  // namespace ddb::test
