// How commands change the tentative versions of large transactions (T1, T4).
#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "mvcc/key.hpp"
#include "range/data_state.hpp"

namespace ddb::range {

namespace {

// Of one step of T4. Replicas must agree on them (A4): never change.
constexpr size_t discard_rows_max = 8'192;
constexpr size_t discard_bytes_max = 4 << 20;

}  // namespace

/// Its rows count at once: a split could not tell which of them go right.
void DataState::write_tentative(const PrepareCommand& command, env::WriteBatch& out) {
  const mvcc::Writer attempt{command.attempt.id, command.attempt.c0};
  const mvcc::Tentative* entry = record_.tentatives.of(attempt);
  if (entry != nullptr && entry->state != mvcc::Tentative::State::pending) return;  // it has been aborted since the evaluation
  env::KeyValue room;
  for (const PrepareCommand::Write& write : command.writes) {
    const bool replaces = write.rows < (write.row ? 1 : 0);
    const BytesView row = write.row.value_or(BytesView{});
    put_version(write.key,
                {.ts = attempt.c0, .tombstone = !write.row, .record = {}, .row = row, .tentative = true, .replaces = replaces},
                room, out);
    count_rows(write.rows);
  }
  record_.tentatives.add({attempt, mvcc::Tentative::State::pending, command.min_commit_ts,
                          mvcc::stored_span({Bytes{command.writes.front().key}, Bytes{command.writes.back().key} + '\0'}),
                          command.anchor});
}

void DataState::decide_tentative(const proto::Attempt& decided, std::optional<Timestamp> commit_ts, env::State& state,
                                 env::WriteBatch& out) {
  const mvcc::Writer attempt{decided.id, decided.c0};
  record_.tentatives.decide(attempt, commit_ts);
  const mvcc::Tentative* entry = record_.tentatives.of(attempt);
  if (entry != nullptr && entry->state == mvcc::Tentative::State::aborted)
    record_.tentatives.shrink(attempt, discard(*entry, state, out));
}

/// Erases some of its versions; the encoded key to go on from, or nullopt: that was all.
std::optional<Bytes> DataState::discard(const mvcc::Tentative& entry, env::State& state, env::WriteBatch& out) {
  const auto cursor = state.cursor(env::Table::data, entry.span.end);
  size_t rows = 0;
  size_t bytes = 0;
  for (bool on = cursor->seek(entry.span.start); on; on = cursor->next(), ++rows) {
    const auto parts = mvcc::split_version_key(cursor->key());
    const bool is_tired = rows >= discard_rows_max || bytes >= discard_bytes_max;
    if (is_tired && parts && parts->encoded > entry.span.start) return Bytes{parts->encoded};
    bytes += cursor->value().size();
    if (record_.tentatives.of_row(cursor->key(), cursor->value()) != &entry || !DDB_KEEPS("T4")) continue;
    if (const auto version = mvcc::decode_version(cursor->key(), cursor->value()))
      count_rows(static_cast<int>(version->replaces) - static_cast<int>(!version->tombstone));
    erase({Bytes{cursor->key()}, Bytes{cursor->value()}}, out);
  }
  return std::nullopt;
}

}  // namespace ddb::range
