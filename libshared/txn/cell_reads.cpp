#include "txn/cell_reads.hpp"

#include "base/rule.hpp"
#include "batch/scan_program.hpp"
#include "codec/archive.hpp"
#include "codec/selection.hpp"

namespace ddb::txn {

namespace {

/// The first fields of a batch::ScanProgram. The others can take megabytes.
struct ProgramInputs {
  std::vector<codec::SelectKeyPart> key{};
  std::vector<codec::SelectColumn> columns{};

  static constexpr auto fields() { return FieldList<&ProgramInputs::key, &ProgramInputs::columns>{}; }
};

env::Cells cells_of_columns(const std::vector<codec::SelectColumn>& columns) {
  env::Cells cells = env::least_cells;
  for (const codec::SelectColumn& column : columns) cells |= env::cell_bit(column.cell);
  return cells;
}

}  // namespace

env::Cells selected_cells(BytesView select) {
  if (select.empty()) return env::all_cells;
  if (batch::is_scan_program(select)) {
    const auto inputs = codec::decode<ProgramInputs>(select.substr(batch::scan_program_prefix.size()));
    return inputs ? cells_of_columns(inputs->columns) : env::all_cells;
  }
  const auto selection = codec::decode<codec::Selection>(select);
  if (!selection) return env::all_cells;
  env::Cells cells = DDB_KEEPS("CV3") ? cells_of_columns(selection->columns) : env::least_cells;
  if (!selection->cells) return selection->totals.empty() ? env::all_cells : cells;
  for (const uint32_t cell : *selection->cells) cells |= env::cell_bit(cell);
  return cells;
}

std::vector<Bytes> existence_reads_in(const std::vector<env::KeySpan>& spans) {
  std::vector<Bytes> keys;
  for (const env::KeySpan& span : spans) {
    if (span.cells == env::only_existence) keys.push_back(span.start);
  }
  return keys;
}

}  // namespace ddb::txn
