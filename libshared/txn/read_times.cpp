#include "txn/read_times.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "base/rule.hpp"

namespace ddb::txn {

namespace {

constexpr size_t read_times_max = 1'024;

using ReadTimes = std::map<Bytes, Timestamp>;

/// A row's time also stands for its marks, and for any piece of a longer span that a request has of them.
void lower_read_times(ReadTimes& times, const env::KeySpan& span, Timestamp since) {
  for (const Bytes& mark : {env::lock_of({}), env::shared_lock_of({})}) {
    if (!span.start.ends_with(mark)) continue;
    const auto marked = times.find(span.start.substr(0, span.start.size() - mark.size()));
    if (marked != times.end()) marked->second = std::min(marked->second, since);
  }
  for (auto row = times.lower_bound(span.start); row != times.end() && (span.end.empty() || row->first < span.end); ++row)
    row->second = std::min(row->second, since);
}

}  // namespace

ProofList with_read_times(ProofList proofs, std::span<const env::Write> writes, Statements& statements, Timestamp read_ts) {
  if (writes.size() > read_times_max) return proofs;
  ReadTimes times;
  for (const env::Write& write : writes)
    if (write.since) times.emplace(write.key, DDB_KEEPS("P23") ? write.since : Timestamp{UINT64_MAX});
  for (auto part = statements.after(read_ts); part; part = statements.after(part->since)) {
    for (const env::KeySpan& span : part->spans)
      if (!span.end.empty() && span.end <= kept_span(span.start, true).end) times.emplace(span.start, part->since);
    if (times.size() > read_times_max) return proofs;
  }
  for (auto part = statements.after({}); part; part = statements.after(part->since))
    for (const env::KeySpan& span : part->spans) lower_read_times(times, span, part->since);
  std::erase_if(times, [&](const auto& row) { return row.second <= read_ts; });
  if (times.empty()) return proofs;
  std::vector<proto::LockProof> all = proofs != nullptr ? *proofs : std::vector<proto::LockProof>{};
  for (const auto& [key, since] : times) all.push_back({key, env::LockMode::none, since});
  std::ranges::stable_sort(all, {}, &proto::LockProof::key);
  return std::make_shared<const std::vector<proto::LockProof>>(std::move(all));
}

bool has_lock_proofs(const ProofList& proofs) {
  return proofs != nullptr &&
         std::ranges::any_of(*proofs, [](const proto::LockProof& one) { return one.mode != env::LockMode::none; });
}

}  // namespace ddb::txn
