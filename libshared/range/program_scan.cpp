#include "range/program_scan.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "batch/scan_answer.hpp"
#include "mvcc/segment_scan.hpp"

namespace ddb::range {

namespace {

/// So many operations of kernels take about as long as reading and decoding one row.
constexpr uint64_t operations_per_work = 128;

}  // namespace

Result<ProgramPage> scan_by_program(env::State& state, const mvcc::Tentatives& tentatives, mvcc::RangeColumns& columns,
                                    const proto::ReadRequest& request, const mvcc::ScanBounds& bounds, mvcc::KeySampler* passed) {
  if (!request.scan || request.scan->end.empty() || request.reverse || !request.keys.empty())
    return fail(Code::usage, "a program needs an ascending scan with an end");
  auto answer = batch::ScanAnswer::open(request.select);
  if (!answer) return std::unexpected(std::move(answer.error()));
  mvcc::SegmentScan scan{
      state, tentatives, columns, {*request.scan, request.read_ts, answer->sources(), answer->spare_sources()}};
  mvcc::Page page;
  for (uint64_t work = 0; !scan.is_done() && !answer->has_declined();) {
    auto key = mvcc::decode_key(scan.position());
    if (!key) return std::unexpected(std::move(key.error()));
    if (work > 0 && (work >= bounds.versions_max || answer->bytes() >= bounds.bytes_max) && DDB_KEEPS("CC8")) {
      page.rest = env::KeySpan{*std::move(key), request.scan->end};
      break;
    }
    auto piece = scan.next();
    if (!piece) {
      if (piece.error().code != Code::refused) return std::unexpected(std::move(piece.error()));
      answer->decline(std::move(piece.error().message));
      break;
    }
    const uint64_t cost = std::max<uint64_t>(piece->work, answer->cost(piece->chunk, piece->rows.size()) / operations_per_work);
    work += cost;
    if (passed != nullptr) passed->note(*key, cost);
    page.examined += static_cast<uint32_t>(piece->rows.size());
    if (state.misses() == 0) answer->add(piece->chunk, std::move(piece->rows));  // else it only finds more to fetch (OV6)
  }
  page.rows = answer->take();
  return ProgramPage{std::move(page), scan.finish()};
}

}  // namespace ddb::range
