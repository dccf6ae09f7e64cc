#include "server/cut_sampler.hpp"

#include <algorithm>

#include "mvcc/key.hpp"
#include "mvcc/version.hpp"
#include "server/try_sample.hpp"

namespace ddb::server {

namespace {

using replica::SplitKeyFinder;

constexpr uint64_t sampled_range_bytes_min = 16 << 20;
constexpr size_t cut_leaves_per_piece = 4;
constexpr size_t cut_leaves_min = 256;
constexpr size_t cut_leaves_max = 2'048;

struct WeightedRow {
  Bytes key;       // encoded
  uint64_t bytes;  // of the rows that it stands for
  bool is_live;
};

std::vector<Bytes> cuts_of_sample(std::vector<WeightedRow> rows, uint32_t pieces) {
  std::ranges::sort(
      rows, [](const WeightedRow& a, const WeightedRow& b) { return std::tie(a.key, b.is_live) < std::tie(b.key, a.is_live); });
  replica::EvenCuts cuts{pieces};
  BytesView before;
  for (const WeightedRow& row : rows) {
    auto key = row.is_live && row.key != before && cuts.wants_key() ? replica::cut_before(row.key, before) : std::nullopt;
    if (key) cuts.key(*std::move(key));
    cuts.add(row.bytes);
    before = row.key;
  }
  return cuts.keys();
}

}  // namespace

/// Null: the range's rows are not here.
const replica::Replica* CutSampler::serving(RangeId range) const {
  const replica::Replica* replica = core_.replica(range);
  return replica != nullptr && replica->initialised() && !replica->installing() ? replica : nullptr;
}

bool CutSampler::take(replica::RequestToken from, const proto::CutsRequest& request) {
  const replica::Replica* replica = serving(request.range);
  if (replica == nullptr || replica->size().bytes < sampled_range_bytes_min) return false;
  if (request.pieces < 2 || request.pieces > SplitKeyFinder::pieces_max || jobs_.size() >= SplitKeyFinder::waiting_max)
    return false;
  jobs_.push_back({from, request});
  if (!timer_.pending()) step();
  return true;
}

/// Nullopt: it waits for the disk.
std::optional<proto::AdminReply> CutSampler::answer(const proto::CutsRequest& request) {
  const replica::Replica* replica = serving(request.range);
  if (replica == nullptr) return Error{Code::try_again, "the range has left this node meanwhile", "see ddb-split list", {}};
  const env::KeySpan stored = mvcc::stored_span(replica->descriptor().span);
  const lmdb::SampleRequest wanted{.span = {env::Table::data, stored.start, stored.end},
                                   .leaves = std::clamp(cut_leaves_per_piece * request.pieces, cut_leaves_min, cut_leaves_max)};
  std::vector<WeightedRow> rows;
  const auto sampled = try_sample(store_, disk_, wanted, [&](const lmdb::SampledRow& row) {
    const auto bytes = static_cast<uint64_t>(row.weight * static_cast<double>(row.bytes));
    if (const auto parts = mvcc::split_version_key(row.key))
      rows.push_back({Bytes{parts->encoded}, bytes, row.is_newest && !mvcc::is_tombstone(row.value)});
  });
  if (!sampled) return Error{Code::io, sampled.error().message, sampled.error().hint, {}};  // UP4: not bad_data
  if (*sampled == lmdb::Sampled::later) return std::nullopt;
  return proto::CutsReply{cuts_of_sample(std::move(rows), request.pieces)};
}

void CutSampler::step() {
  if (auto reply = answer(jobs_.front().request)) {
    reply_(jobs_.front().from, *std::move(reply));
    jobs_.pop_front();
  }
  if (!jobs_.empty()) timer_.after(SplitKeyFinder::interval, [this] { step(); });
}

}  // namespace ddb::server
