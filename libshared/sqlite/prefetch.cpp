#include "sqlite/prefetch.hpp"

#include <algorithm>
#include <utility>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"
#include "proto/changes.hpp"

namespace ddb::sqlite {

namespace {

constexpr size_t known_queries_max = 512;
// Of one query:
constexpr size_t prefetched_reads_max = 32;
constexpr size_t prefetched_request_bytes_max = 8 << 10;
constexpr size_t prefetched_result_bytes_max = 256 << 10;
/// How much later than the query's own read the changes of a table may come. They wait for locks on rows that it may not need.
constexpr Duration changes_patience = std::chrono::milliseconds{50};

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

/// Of its first key; zero: none.
uint64_t table_read_by(const ReadRequest& request) {
  BytesView key;
  if (const auto* get = std::get_if<GetRequest>(&request); get != nullptr && !get->keys.empty()) key = get->keys.front();
  if (const auto* scan = std::get_if<env::ScanRequest>(&request)) key = scan->span.start;
  if (const auto* batch = std::get_if<env::BatchRequest>(&request); batch != nullptr && !batch->spans.empty())
    key = batch->spans.front().start;
  uint64_t table = 0;
  return codec::take_prefix_id(key, table) ? table : 0;
}

}  // namespace

/// Fibers that wait for changes share it, because the query may go on without them.
struct Prefetch::TableRequests {
  struct Table {
    TableCopies::Fetch fetch;
    std::optional<Result<ReadResult>> result{};
  };

  std::vector<Table> tables;
  std::unique_ptr<env::KvTxn> side;  // reads the changes, which are not to join the query's read set (TC2)
  size_t own_left = 0;               // reads of the query's transaction
  size_t side_left = 0;
  std::shared_ptr<client::Scheduler::Parking> parking = std::make_shared<client::Scheduler::Parking>();
};

Prefetch::~Prefetch() {
  if (reads_made_ == 0 || is_in_transaction()) return;
  KnownReads& known = context_.known;
  known.erase(run_);
  if (!is_small_ || reads_.size() < 2) return;
  // The digests are in no order, so this forgets any one.
  if (known.size() >= known_queries_max) known.erase(known.lower_bound(std::min(run_, known.rbegin()->first)));
  known[run_] = std::move(reads_);
}

Result<ReadResult> Prefetch::read(Snapshot& snapshot, ReadRequest request) {
  env::KvTxn& txn = snapshot.txn;
  if (txn.read_ts() != snapshot.copied_at) snapshot.copies.clear();  // TC1
  if (++reads_made_ == 1) {
    if (const auto known = context_.known.find(run_); known != context_.known.end())
      for (const ReadRequest& guess : known->second) fetched_.push_back({guess});
  }
  if (!has_planned_) fetch_all(snapshot, request, plan_tables(snapshot));
  if (txn.read_ts() != fetched_at_) fetched_.clear();  // the query is run again, or has moved to a later time

  const auto found =
      std::ranges::find_if(fetched_, [&](const Fetched& one) { return one.result && is_same(one.request, request); });
  if (found == fetched_.end()) {
    if (auto copied = read_copy(snapshot, request)) return *std::move(copied);
    if (reads_made_ > 1) context_.cache.missed(table_read_by(request));
  }
  Result<ReadResult> result = found != fetched_.end() ? *std::exchange(found->result, std::nullopt) : send_read(txn, request);
  if (!is_in_transaction() && !snapshot.copies.contains(table_read_by(request))) remember(std::move(request), result);
  return result;
}

/// If more follow, a read without a timestamp costs one message to validate it, and then it is too late to send them ahead.
bool Prefetch::may_read_now() {
  if (reads_made_ > 0 || context_.cache.query(text_, *context_.session.present_schema()).reads_again) return false;
  ++reads_made_;
  return true;
}

/// A query of one table whose earlier runs have read only once gets no copy before it, or its transaction, reads that table again.
std::vector<TableCopies::Fetch> Prefetch::plan_tables(Snapshot& snapshot) {
  const auto schema = context_.session.present_schema();
  TableCopies::Query& query = context_.cache.query(text_, *schema);
  if (reads_made_ > 1) query.reads_again = true;
  bool is_repeated = false;
  if (is_in_transaction())
    for (const uint64_t id : query.tables) is_repeated |= !snapshot.queried.insert(id).second;
  if (std::exchange(query.has_run, true) && !is_repeated && !query.names_several && !query.reads_again) return {};
  has_planned_ = true;
  std::vector<TableCopies::Fetch> fetches;
  for (const uint64_t id : query.tables) {
    const auto table = schema->tables.find(id);
    if (table == schema->tables.end()) continue;
    const auto copy = snapshot.copies.find(id);
    if (copy != snapshot.copies.end() && copy->second.version == table->second.version) tables_.push_back(id);
    else if (auto fetch = context_.cache.plan(table->second, snapshot.txn.read_ts(), net::Loop::now()))
      fetches.push_back(*std::move(fetch));
  }
  return fetches;
}

/// All wait for their timestamps, which come in one answer, and leave together. The query's transaction asks first, so its own is lower.
void Prefetch::fetch_all(Snapshot& snapshot, const ReadRequest& needed, std::vector<TableCopies::Fetch> tables) {
  if (tables.empty() && (fetched_.empty() || reads_made_ > 1)) return;
  if (reads_made_ > 1) fetched_.clear();
  const bool is_guessed = std::ranges::any_of(fetched_, [&](const Fetched& one) { return is_same(one.request, needed); });
  if (!is_guessed && !bytes_of(needed)) return;
  if (!is_guessed) fetched_.push_back({needed});

  snapshot.txn.choose_snapshot(env::Snapshot::fresh);  // no leader confirms what a copy answers (P20)
  const auto requests = std::make_shared<TableRequests>();
  const auto send = [&](env::KvTxn& txn, ReadRequest request, std::optional<Result<ReadResult>>& result, size_t& left) {
    ++left;
    context_.fibers.spawn([requests, &txn, request = std::move(request), &result, &left] {
      result = send_read(txn, request);
      if (--left == 0 && requests->own_left == 0) std::shared_ptr {
          requests->parking
        } -> wake();
    });
  };
  for (TableCopies::Fetch& fetch : tables) requests->tables.push_back({std::move(fetch)});
  for (Fetched& one : fetched_) send(snapshot.txn, one.request, one.result, requests->own_left);
  for (auto& [fetch, result] : requests->tables) {
    if (fetch.copy) continue;
    const env::BatchRequest all{
        .spans = {span_of_table(fetch.table)}, .rows_max = fetch.limit.keys, .bytes_max = fetch.limit.bytes};
    send(snapshot.txn, all, result, requests->own_left);
  }
  for (auto& [fetch, result] : requests->tables) {
    if (fetch.copy && !requests->side) requests->side = snapshot.kv.begin({}).value_or(nullptr);
    if (!fetch.copy || !requests->side) continue;
    const env::ScanRequest changes{.span = span_of_table(fetch.table),
                                   .rows_max = fetch.limit.keys,
                                   .bytes_max = fetch.limit.bytes,
                                   .select = proto::select_changes(fetch.since)};
    send(*requests->side, changes, result, requests->side_left);
  }

  (void)context_.fibers.park(requests->parking);  // false: the loop has stopped for good
  if (requests->side_left > 0) {
    requests->parking = std::make_shared<client::Scheduler::Parking>();
    net::Timer patience{context_.loop};
    patience.after(changes_patience, [parking = requests->parking] { parking->wake(); });
    (void)context_.fibers.park(requests->parking);
  }
  fetched_at_ = snapshot.txn.read_ts();
  keep_copies(snapshot, *requests);
}

void Prefetch::keep_copies(Snapshot& snapshot, TableRequests& requests) {
  const Timestamp at = snapshot.txn.read_ts();
  if (std::exchange(snapshot.copied_at, at) != at) snapshot.copies.clear();
  TableCopies& cache = context_.cache;
  for (auto& [fetch, result] : requests.tables) {
    if (!at || !result || !*result) {
      cache.failed(fetch);
      continue;
    }
    Snapshot::Copy copy{fetch.version, nullptr};
    const uint64_t table = fetch.table;
    if (auto* const all = std::get_if<env::BatchPage>(&**result)) {
      // Otherwise the planner would take the query for one that examines many rows.
      if (snapshot.counts != nullptr) snapshot.counts->rows_examined -= all->rows.size();
      copy.rows = cache.loaded(fetch, std::move(*all), at, net::Loop::now());
    } else if (requests.side->read_ts() >= at) {  // TC1
      copy.rows = cache.refreshed(std::move(fetch), std::get<env::ScanPage>(**result), at, net::Loop::now());
    }
    if (!copy.rows) continue;
    snapshot.copies[table] = std::move(copy);
    tables_.push_back(table);
  }
}

/// TC2. The caller of a batch notes what it uses (R7).
std::optional<ReadResult> Prefetch::read_copy(Snapshot& snapshot, const ReadRequest& request) const {
  const auto copy = snapshot.copies.find(table_read_by(request));
  if (copy == snapshot.copies.end() || std::ranges::count(tables_, copy->first) == 0) return std::nullopt;
  uint64_t examined = 0;
  auto result = copy->second.rows->answer(request, examined);
  if (!result) return result;
  if (snapshot.counts != nullptr) snapshot.counts->rows_examined += examined;
  if (const auto* get = std::get_if<GetRequest>(&request))
    for (const Bytes& key : get->keys) snapshot.txn.note_read(env::point_span(key));
  if (const auto* scan = std::get_if<env::ScanRequest>(&request)) {
    env::KeySpan read = env::covered(scan->span, scan->reverse, std::get<env::ScanPage>(*result).rest);
    if (!env::is_empty(read)) snapshot.txn.note_read(std::move(read));
  }
  return result;
}

void Prefetch::remember(ReadRequest request, const Result<ReadResult>& result) {
  if (!is_small_) return;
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
}

}  // namespace ddb::sqlite
