#include "sql/session/row_search.hpp"

#include <algorithm>
#include <utility>

#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/session/dispatcher.hpp"

namespace ddb::sql {

namespace {

/// Returns the stored keys of these rows and of their index entries, in ascending order.
Result<std::vector<Bytes>> keys_of_rows(env::KvTxn& snapshot, const Table& table, std::span<const Bytes> rows) {
  const auto values = snapshot.get(rows);
  if (!values) return std::unexpected(values.error());
  auto writer = RowWriter::open(table);
  if (!writer) return std::unexpected(writer.error());
  std::vector<Bytes> keys{rows.begin(), rows.end()};
  for (size_t i = 0; i < rows.size(); ++i) {
    const std::optional<Bytes>& value = (*values)[i];
    if (!value) continue;
    const auto row = decode_stored(table, rows[i], *value);
    auto entries = row ? writer->entries({row->rowid, views(*row)}) : std::unexpected(row.error());
    if (!entries) return std::unexpected(entries.error());
    for (IndexEntry& entry : *entries) keys.push_back(std::move(entry.key));
  }
  for (Bytes& key : keys)
    if (codec::is_logical(key)) key = codec::stored_key(key);
  std::ranges::sort(keys);
  return keys;
}

/// Returns the spans without these keys, which are in ascending order, and without the marks next to them (P13).
std::vector<env::KeySpan> without_keys(std::vector<env::KeySpan> spans, const std::vector<Bytes>& keys) {
  std::vector<env::KeySpan> left;
  for (env::KeySpan& span : spans) {
    for (auto key = std::ranges::lower_bound(keys, span.start); key != keys.end() && env::bounds(span).contains(*key); ++key) {
      if (span.start < *key) left.push_back({span.start, *key, span.member, span.cells});
      span.start = env::shared_lock_of(*key) + '\0';
    }
    if (!env::is_empty(span)) left.push_back(std::move(span));
  }
  return left;
}

}  // namespace

RowSearch::RowSearch(env::Kv& kv, Executor& executor, Dispatcher& dispatcher)
    : kv_{kv},
      executor_{executor},
      dispatcher_{dispatcher},
      logged_{dispatcher.block().log().entries().size()},
      nested_writes_{executor.stack().nested_writes()},
      budget_{executor.settings().options.attempts_max, executor.transaction() ? executor.transaction()->locked_keys() : 0} {}

bool RowSearch::renews_snapshot() const {
  return executor_.stack().is_running() ? executor_.stack().renews_snapshot() : executor_.settings().is_read_committed();
}

bool RowSearch::is_easily_repeated() const {
  return renews_snapshot() || (!executor_.stack().is_running() && logged_ == 0 && dispatcher_.block().log().is_complete());
}

/// Where writers take turns, the turn comes first, or the search would be out of date after the wait for it.
SqlResult<void> RowSearch::begin() {
  if (auto settled = dispatcher_.settle(); !settled) return settled;
  if (auto begun = dispatcher_.block().begin_statement(); !begun) return begun;
  const auto turned = dispatcher_.turns().take(WriteTurn::Need::rows);
  dispatcher_.turns().pause();
  return with_sqlstate(turned);
}

SqlResult<void> RowSearch::find(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink, Reading reading) {
  if (auto begun = begin(); !begun) return begun;
  is_speculative_ = reading != Reading::ordinary && !dispatcher_.block().as_of();
  if (is_speculative_) {
    const auto at = timestamp_for(reading);
    return at ? speculate(sql, parameters, sink, *at) : std::unexpected(to_sql_error(at.error()));
  }
  Delivery delivery{sink};
  const auto done = dispatcher_.execute({sql, parameters}, delivery);
  return done ? SqlResult<void>{} : std::unexpected(done.error());
}

/// Zero: a fresh one. An index that the transaction has created fits only the rows of its own snapshot.
Result<Timestamp> RowSearch::timestamp_for(Reading reading) {
  CurrentTransaction& txn = executor_.transaction();
  const bool needs_own = txn.draft() != nullptr;
  if (reading == Reading::newest && !needs_own) return Timestamp{};
  if (renews_snapshot()) txn->next_statement(false);
  return needs_own || txn->reader().read_ts() ? txn->fix_snapshot() : Timestamp{};
}

SqlResult<void> RowSearch::speculate(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink, Timestamp at) {
  CurrentTransaction& txn = executor_.transaction();
  const LockLimits& limits = executor_.settings().lock_limits;
  auto aside = kv_.begin({.read_ts = at, .interrupted = &limits.interrupted, .counts = &limits.counts});
  if (!aside) return std::unexpected(to_sql_error(aside.error()));
  executor_.prefetcher().close();
  const auto slices = executor_.progress().time_slices();
  const auto outside = executor_.progress().outside_step();
  ShownRows shown{ReplayLog::bytes_max};
  Delivery delivery{sink};
  delivery.copy_to(&shown);
  const MessageCopy messages{executor_.stack().is_running() ? nullptr : dispatcher_.runner().watcher(), &shown};

  const uint64_t nested_writes = executor_.stack().nested_writes();  // a replay may have run earlier statements' functions again
  auto own = txn->read_through(*std::move(aside));
  const auto result = delivery.finish(executor_.run({sql, parameters}, delivery, {}));
  const auto used = txn ? txn->read_through(std::move(own)) : nullptr;
  if (!txn) dispatcher_.block().close();
  if (!result) return std::unexpected(result.error());
  if (!txn) return refuse("the transaction has ended", Code::conflict);

  if (executor_.stack().nested_writes() != nested_writes || used->lock_mark().locked > 0) {
    txn->reader().forget_locks();
    return refuse_nested("a function that changes or locks rows cannot take part in this search for rows to lock",
                         "lock the rows first, and call it in another statement");
  }
  read_ts_ = used->read_ts();
  reads_ = used->read_set();
  is_entry_whole_ = shown.is_whole();
  entry_ = {std::string{sql}, *result, {parameters.begin(), parameters.end()}, {}, std::move(shown.bytes())};
  return {};
}

Result<bool> RowSearch::lock(std::span<const Bytes> keys, env::LockMode mode, bool waits) {
  auto locked = executor_.control().lock_rows(keys, mode, waits);
  if (locked && !waits && !keys.empty()) dispatcher_.block().log().give_up();  // a replay would wait for them
  return locked;
}

SqlResult<void> RowSearch::repeat_after(const Error& why) {
  CurrentTransaction& txn = executor_.transaction();
  ReplayLog& log = dispatcher_.block().log();
  const bool is_nested = executor_.stack().is_running();
  const SqlError error = to_sql_error(why);
  if (!dispatcher_.runner().restarts_after(why)) return std::unexpected(error);
  if (!is_nested) log.truncate(logged_);
  if (!renews_snapshot()) {
    if (is_nested || !log.is_complete()) return std::unexpected(error);
    const auto schema = txn.present_schema();  // for which the caller's statement is translated
    if (auto replayed = dispatcher_.runner().restart(error); !replayed || txn.present_schema() == schema) return replayed;
    return dispatcher_.block().close(), std::unexpected(error);
  }
  if (!budget_.allows_retry() || executor_.stack().nested_writes() != nested_writes_) return std::unexpected(error);
  budget_.count_failure(txn->locked_keys());
  txn->next_statement(true);
  return {};
}

/// A search that has read no stored row holds at any time.
Result<bool> RowSearch::is_current() {
  if (!is_speculative_ || reads_.spans.empty()) return true;
  const auto at = executor_.transaction()->fix_snapshot();
  return at ? Result<bool>{*at == read_ts_} : std::unexpected(at.error());
}

Result<void> RowSearch::depend(const Table& table, std::span<const Bytes> except) {
  if (!std::exchange(is_speculative_, false)) return {};
  if (!executor_.stack().is_running()) {
    ReplayLog& log = dispatcher_.block().log();
    if (!is_entry_whole_) log.give_up();
    log.add(entry_.sql, entry_.result, entry_.parameters, {}, std::move(entry_.rows));
  }
  if (reads_.spans.empty()) return {};
  if (!except.empty()) {
    const auto snapshot = kv_.begin({.read_ts = read_ts_});
    const auto keys = snapshot ? keys_of_rows(**snapshot, table, except) : std::unexpected(snapshot.error());
    if (!keys) return std::unexpected(keys.error());
    reads_.spans = without_keys(std::move(reads_.spans), *keys);
  }
  return executor_.transaction()->add_reads({}, std::move(reads_));
}

}  // namespace ddb::sql
