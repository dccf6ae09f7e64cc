#include "batch/scan_answer.hpp"

#include <algorithm>
#include <utility>

#include "batch/scan_runner.hpp"

namespace ddb::batch {

namespace {

std::vector<ColumnSource> sources_of(const ScanProgram& scan, std::span<const codec::SelectColumn> columns) {
  std::vector<ColumnSource> all;
  for (const codec::SelectColumn& column : columns)
    all.push_back({column, column.part ? scan.key[*column.part] : codec::SelectKeyPart{}});
  return all;
}

}  // namespace

Result<ScanAnswer> ScanAnswer::open(BytesView select) {
  auto runner = ScanRunner::open(select);
  if (!runner) return fail(Code::usage, runner.error().message);
  return ScanAnswer{*std::move(runner)};
}

ScanAnswer::ScanAnswer(ScanRunner runner) : runner_{std::make_unique<ScanRunner>(std::move(runner))} {}
ScanAnswer::ScanAnswer(ScanAnswer&&) noexcept = default;
ScanAnswer::~ScanAnswer() = default;

std::vector<ColumnSource> ScanAnswer::sources() const { return sources_of(runner_->program(), runner_->program().columns); }

std::vector<ColumnSource> ScanAnswer::spare_sources() const {
  return sources_of(runner_->program(), runner_->program().spare_columns);
}

/// Any step may read the widest column.
uint64_t ScanAnswer::cost(const Chunk& chunk, size_t rows) const {
  constexpr size_t bytes_per_operation = 16;
  const ScanProgram& scan = runner_->program();
  const size_t steps = scan.program.steps.size() + scan.key_filters.size() + scan.projection.size() +
                       (scan.aggregation ? scan.aggregation->aggregates.size() : 0);
  size_t widest = 0;
  for (const Vector& column : chunk.columns) widest = std::max(widest, column.memory_bytes());
  return steps * std::max(rows, widest / bytes_per_operation);
}

void ScanAnswer::add(const Chunk& chunk, Rows rows) {
  if (declined_ || rows.empty()) return;
  if (auto added = runner_->add(chunk, std::move(rows)); !added) decline(std::move(added.error().message));
}

void ScanAnswer::add(std::span<const env::KeyValue> rows) {
  RowDecoder decoder{sources()};
  for (const env::KeyValue& row : rows) {
    if (!decoder.add(row.key, row.value)) return decline("a row cannot be decoded");
    if (decoder.size() < chunk_rows && &row != &rows.back()) continue;
    const Chunk chunk = decoder.finish();
    add(chunk, all_rows(chunk.size));
  }
}

size_t ScanAnswer::bytes() const { return runner_->bytes(); }

std::vector<env::KeyValue> ScanAnswer::take() {
  if (declined_) return {env::KeyValue{*declined_, {}}};
  auto pages = runner_->take();
  if (!pages) return {env::KeyValue{pages.error().message, {}}};
  std::vector<env::KeyValue> rows;
  for (Bytes& page : *pages) rows.push_back({{}, std::move(page)});
  return rows;
}

}  // namespace ddb::batch
