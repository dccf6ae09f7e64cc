#include "sqlite/prefetch.hpp"

#include <algorithm>
#include <utility>

#include "codec/group_key.hpp"

namespace ddb::sqlite {

namespace {

constexpr size_t known_queries_max = 512;
// Of one query:
constexpr size_t prefetched_reads_max = 32;
constexpr size_t prefetched_request_bytes_max = 8 << 10;
constexpr size_t prefetched_result_bytes_max = 256 << 10;

bool is_same(const GetRequest& a, const GetRequest& b) { return a.keys == b.keys && a.select == b.select; }
bool is_same(const env::ScanRequest& a, const env::ScanRequest& b) {
  return a.span == b.span && a.reverse == b.reverse && a.rows_max == b.rows_max && a.bytes_max == b.bytes_max &&
         a.select == b.select;
}
bool is_same(const env::BatchRequest& a, const env::BatchRequest& b) {
  return a.spans == b.spans && a.reverse == b.reverse && a.rows_max == b.rows_max && a.bytes_max == b.bytes_max &&
         a.select == b.select && a.follow == b.follow;
}
bool is_same(const ReadRequest& a, const ReadRequest& b) {
  const auto is_b = [&]<class Kind>(const Kind& one) { return is_same(one, std::get<Kind>(b)); };
  return a.index() == b.index() && std::visit(is_b, a);
}

template <class T>
Result<ReadResult> as_read_result(Result<T> result) {
  return result ? Result<ReadResult>{*std::move(result)} : std::unexpected(std::move(result.error()));
}
Result<ReadResult> send_read(env::KvTxn& txn, const ReadRequest& request) {
  if (const auto* get = std::get_if<GetRequest>(&request)) return as_read_result(txn.get_columns(get->keys, get->select));
  if (const auto* scan = std::get_if<env::ScanRequest>(&request)) return as_read_result(txn.scan(*scan));
  return as_read_result(txn.read_batch(std::get<env::BatchRequest>(request)));
}

/// nullopt: it cannot run beside others, because the transaction keeps state between its scans of a table group.
std::optional<size_t> bytes_of(const ReadRequest& request) {
  constexpr size_t key_overhead = 32;  // bytes
  size_t bytes = 0;
  bool is_plain = true;
  const auto add = [&](const Bytes& key) {
    bytes += key_overhead + key.size();
    is_plain = is_plain && !codec::is_logical(key);
  };
  if (const auto* get = std::get_if<GetRequest>(&request)) std::ranges::for_each(get->keys, add);
  if (const auto* batch = std::get_if<env::BatchRequest>(&request))
    std::ranges::for_each(batch->spans, add, &env::KeySpan::start);
  if (const auto* scan = std::get_if<env::ScanRequest>(&request)) add(scan->span.start);
  return is_plain ? std::optional{bytes} : std::nullopt;
}

size_t bytes_of(const ReadResult& result) {
  size_t bytes = 0;
  const auto add_value = [&](const std::optional<Bytes>& value) { bytes += value ? value->size() : 0; };
  const auto add_row = [&](const env::KeyValue& row) { bytes += row.key.size() + row.value.size(); };
  if (const auto* values = std::get_if<0>(&result)) std::ranges::for_each(*values, add_value);
  if (const auto* page = std::get_if<env::ScanPage>(&result)) std::ranges::for_each(page->rows, add_row);
  if (const auto* batch = std::get_if<env::BatchPage>(&result)) {
    std::ranges::for_each(batch->rows, add_row);
    std::ranges::for_each(batch->followed, add_value);
  }
  return bytes;
}

}  // namespace

Prefetch::~Prefetch() {
  if (!has_begun_) return;
  known_.erase(query_);
  if (!is_small_ || reads_.size() < 2) return;
  // The digests are in no order, so this forgets any one.
  if (known_.size() >= known_queries_max) known_.erase(known_.lower_bound(std::min(query_, known_.rbegin()->first)));
  known_[query_] = std::move(reads_);
}

Result<ReadResult> Prefetch::read(env::KvTxn& txn, ReadRequest request) {
  if (!std::exchange(has_begun_, true)) fetch_all(txn);
  if (txn.read_ts() != fetched_at_) fetched_.clear();  // the query is run again, or has moved to a later time
  const auto found =
      std::ranges::find_if(fetched_, [&](const Fetched& one) { return one.result && is_same(one.request, request); });
  Result<ReadResult> result = found != fetched_.end() ? *std::exchange(found->result, std::nullopt) : send_read(txn, request);
  if (!is_small_) return result;
  const auto bytes = bytes_of(request);
  request_bytes_ += bytes.value_or(0);
  result_bytes_ += result ? bytes_of(*result) : 0;
  is_small_ = result && bytes && reads_.size() < prefetched_reads_max && request_bytes_ <= prefetched_request_bytes_max &&
              result_bytes_ <= prefetched_result_bytes_max;
  if (auto* const scan = std::get_if<env::ScanRequest>(&request)) {
    const bool reads_ahead = std::exchange(scan->ahead, 0) > 0;  // a guess is to read no more than its page
    is_small_ = is_small_ && !(reads_ahead && std::get<env::ScanPage>(*result).rest);
  }
  reads_.push_back(std::move(request));
  return result;
}

/// All wait for the transaction's timestamp, and leave together when it comes.
void Prefetch::fetch_all(env::KvTxn& txn) {
  const auto known = known_.find(query_);
  if (known == known_.end()) return;
  for (const ReadRequest& request : known->second) fetched_.push_back({request, std::nullopt});
  size_t under_way = fetched_.size();
  const auto parking = std::make_shared<client::Scheduler::Parking>();
  for (Fetched& one : fetched_) {
    fibers_.spawn([&, parking, &result = one.result, &request = one.request] {
      result = send_read(txn, request);
      if (--under_way == 0) parking->wake();
    });
  }
  (void)fibers_.park(parking);  // false: the loop has stopped for good
  fetched_at_ = txn.read_ts();
}

}  // namespace ddb::sqlite
