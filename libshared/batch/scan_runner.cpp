#include "batch/scan_runner.hpp"

#include <utility>

#include "batch/page.hpp"

namespace ddb::batch {

static_assert(2 * ScanProgram::items_max + 1 <= page_columns_max,
              "a page holds the keys, subtotals and section of a partial result");

Result<ScanRunner> ScanRunner::open(BytesView select) {
  auto scan = decode_scan_program(select);
  if (!scan) return std::unexpected(scan.error());
  auto evaluator = Evaluator::open(scan->program, scan->columns.size());
  if (!evaluator) return std::unexpected(evaluator.error());
  return ScanRunner{*std::move(scan), *std::move(evaluator)};
}

ScanRunner::ScanRunner(ScanProgram scan, Evaluator evaluator)
    : scan_{std::move(scan)}, evaluator_{std::move(evaluator)}, projected_{scan_.projection.size()} {
  if (scan_.aggregation) aggregate_.emplace(*scan_.aggregation, HashAggregate::Output::partial);
  if (scan_.limit) top_.emplace(scan_.projection.size(), scan_.order, *scan_.limit);
}

Result<void> ScanRunner::add(const Chunk& chunk, Rows rows) {
  if (scan_.filter)
    if (auto done = evaluator_.filter(*scan_.filter, chunk, rows); !done) return done;
  for (const ScanKeyFilter& keys : scan_.key_filters) {
    const auto values = evaluator_.evaluate(keys.expression, chunk, rows);
    if (!values) return std::unexpected(values.error());
    keys.filter.apply(*values, rows);
  }
  if (rows.empty()) return {};
  if (aggregate_) return aggregate_->add(evaluator_, chunk, rows);
  const auto values = evaluator_.project(scan_.projection, chunk, rows);
  if (!values) return std::unexpected(values.error());
  if (top_) top_->add(*values);
  else projected_.append(*values);
  if (projected_.size() >= chunk_rows / 2) add_pages(projected_.take_chunks());
  return {};
}

void ScanRunner::add_pages(std::span<const Chunk> chunks) {
  for (const Chunk& chunk : chunks) page_bytes_ += pages_.emplace_back(encode_page(chunk)).size();
}

size_t ScanRunner::bytes() const {
  return aggregate_ ? aggregate_->memory_bytes() : top_ ? top_->memory_bytes() : page_bytes_ + projected_.memory_bytes();
}

Result<std::vector<Bytes>> ScanRunner::take() {
  const auto chunks = aggregate_ ? aggregate_->finish() : top_ ? top_->finish() : projected_.take_chunks();
  if (!chunks) return std::unexpected(chunks.error());
  add_pages(*chunks);
  return std::move(pages_);
}

}  // namespace ddb::batch
