// Programs of scans, which nodes decode and run, and pages of columns, which gateways decode and compute with.
#include "batch/page.hpp"
#include "batch/scan_runner.hpp"
#include "fuzz/fuzz.hpp"
#include "unit/batch/sample_columns.hpp"

using namespace ddb;
using namespace ddb::batch;

namespace {

constexpr uint32_t sample_rows = 12;

/// One column of each kind.
const std::vector<Vector>& sample_vectors() {
  static const auto vectors = [] {
    Random random{1};
    std::vector<Vector> out;
    for (int kind = 0; kind < samples::kinds; ++kind)
      out.push_back(samples::encoded(samples::some_column(random, static_cast<samples::Kind>(kind), sample_rows)));
    return out;
  }();
  return vectors;
}

ScanProgram two_columns() {
  ScanProgram scan;
  scan.columns.resize(2);
  scan.projection = {scan.program.column(0), scan.program.column(1)};
  return scan;
}

ScanProgram grouping(int function, bool distinct) {
  ScanProgram scan = two_columns();
  scan.projection.clear();
  scan.aggregation = {{{.expression = 0}},
                      {{.function = static_cast<AggregateFunction>(function), .argument = 1, .distinct = distinct}}};
  return scan;
}
constexpr int aggregate_functions = static_cast<int>(AggregateFunction::first) + 1;

/// A valid program for each operation and aggregate.
const std::vector<Bytes>& sample_programs() {
  static const auto programs = [] {
    std::vector<Bytes> out;
    const std::vector<codec::ValueView> pattern{"%a_%", "\\"}, table{int64_t{1}, int64_t{2}, int64_t{3}};
    for (Op op = Op::call; op <= Op::concatenate; op = static_cast<Op>(static_cast<int>(op) + 1)) {
      for (const Rows& operands : {Rows{0, 1, 2}, Rows{0, 1}, Rows{0, 2}, Rows{0}}) {
        ScanProgram scan = two_columns();
        scan.program.constant(int64_t{2});
        const int64_t argument = op == Op::from_moment || op == Op::to_moment ? 6 : 1;
        scan.projection = {scan.program.add(op, operands, argument, op == Op::like ? pattern : table)};
        if (op <= Op::greater_equal) scan.filter = scan.projection[0];
        if (scan.program.validate(2)) out.push_back(encode_scan_program(scan));
      }
    }
    for (int i = 0; i < 2 * aggregate_functions; ++i) out.push_back(encode_scan_program(grouping(i / 2, i % 2 == 1)));
    for (const Vector& keys : sample_vectors()) {
      ScanProgram top = two_columns();
      top.key_filters = {{0, *KeyFilter::of(keys, codec::Collation::binary)}};
      top.limit = 3;
      top.order.resize(1);
      out.push_back(encode_scan_program(top));
    }
    return out;
  }();
  return programs;
}

/// Gives the program its columns from vectors[first] on. Whatever a node sends, a gateway must be able to read.
std::vector<Bytes> run(BytesView select, const std::vector<Vector>& vectors, size_t first) {
  auto runner = ScanRunner::open(select);
  if (!runner) return {};
  Chunk chunk{.size = vectors[0].size};
  while (chunk.columns.size() < runner->program().columns.size()) chunk.columns.push_back(vectors[first++ % vectors.size()]);
  if (!runner->add(chunk, all_rows(chunk.size))) return {};
  auto pages = runner->take().value_or(std::vector<Bytes>{});
  for (const Bytes& page : pages) DDB_ASSERT(decode_page(page).has_value());
  return pages;
}

void use_page(const Chunk& chunk) {
  const auto again = decode_page(encode_page(chunk));
  DDB_ASSERT(again.has_value());
  for (size_t i = 0; i < chunk.columns.size(); ++i)
    DDB_ASSERT(samples::describe(again->columns[i]) == samples::describe(chunk.columns[i]));
  for (const Bytes& select : sample_programs()) run(select, chunk.columns, 0);
  for (int i = 0; i < 2 * aggregate_functions - 1; ++i) {  // `first` has no DISTINCT
    HashAggregate merged{*grouping(i / 2, i % 2 == 1).aggregation};
    if (merged.merge(chunk) && merged.merge(chunk)) (void)merged.finish();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes = fuzz::view(data, size);
  for (size_t first = 0; first < sample_vectors().size(); ++first) run(bytes, sample_vectors(), first);
  if (const auto chunk = decode_page(bytes); chunk && !chunk->columns.empty() && chunk->size <= chunk_rows) use_page(*chunk);
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  std::vector<Bytes> seeds = sample_programs();
  for (const Vector& vector : sample_vectors()) seeds.push_back(encode_page({sample_rows, {vector}}));
  for (int i = 0; i < 2 * aggregate_functions; ++i)
    for (const Bytes& page : run(encode_scan_program(grouping(i / 2, i % 2 == 1)), sample_vectors(), 0)) seeds.push_back(page);
  return seeds;
}
