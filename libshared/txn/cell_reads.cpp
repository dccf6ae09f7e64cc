#include "txn/cell_reads.hpp"

#include "batch/scan_program.hpp"
#include "codec/archive.hpp"
#include "codec/selected_cells.hpp"

namespace ddb::txn {

namespace {

/// The first fields of a batch::ScanProgram. The others can take megabytes.
struct ProgramInputs {
  std::vector<codec::SelectKeyPart> key{};
  std::vector<codec::SelectColumn> columns{};

  static constexpr auto fields() { return FieldList<&ProgramInputs::key, &ProgramInputs::columns>{}; }
};

}  // namespace

env::Cells selected_cells(BytesView select) {
  if (select.empty()) return env::all_cells;
  if (batch::is_scan_program(select)) {
    const auto inputs = codec::decode<ProgramInputs>(select.substr(batch::scan_program_prefix.size()));
    return inputs ? codec::cells_of_columns(inputs->columns) : env::all_cells;
  }
  return codec::cells_of_selection(select);
}

std::vector<Bytes> existence_reads_in(const std::vector<env::KeySpan>& spans) {
  std::vector<Bytes> keys;
  for (const env::KeySpan& span : spans) {
    if (span.cells == env::only_existence) keys.push_back(span.start);
  }
  return keys;
}

}  // namespace ddb::txn
